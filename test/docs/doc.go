// Package docs holds only tests. They check that the manual and the code lead to pages, headings and packages that exist.
package docs
