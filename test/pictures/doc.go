// Package pictures opens the kubectl plugin's drawings and pages in a real browser. It takes them from the plugin's golden
// files and from docs/images. It is a separate module, which keeps the browser's driver out of KICK's dependencies.
package pictures
