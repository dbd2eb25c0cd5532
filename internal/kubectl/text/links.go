package text

// home is the page of the repository. The release of a fork sets its own with the linker.
var home = "https://github.com/kick-dev/kick"

// ManualPage returns the address of a page of the manual, such as reasons.md.
func ManualPage(name string) string { return home + "/blob/main/docs/" + name }
