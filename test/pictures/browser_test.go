package pictures

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	cdplog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// browserEnv names the browser; without it the usual names are looked for.
const browserEnv = "KICK_TEST_BROWSER"

// timeout only ends a test that has failed.
const timeout = 2 * time.Minute

// browser returns the path of a Chromium, and skips the test where there is none.
func browser(t *testing.T) string {
	t.Helper()
	if named := os.Getenv(browserEnv); named != "" {
		return named
	}
	// On Ubuntu 24.04, AppArmor allows only the sandbox of Chrome.
	for _, name := range []string{"google-chrome", "google-chrome-stable", "chromium", "chromium-browser", "chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	const missing = "No Chromium is on the PATH. Install one, such as Debian's package chromium, or name it with " + browserEnv + "."
	if os.Getenv("KICK_CI") != "" {
		t.Fatal(missing)
	}
	t.Skip(missing)
	return ""
}

// startBrowser starts an offline browser that ends with the test.
func startBrowser(t *testing.T) context.Context {
	t.Helper()
	options := append(slices.Clone(chromedp.DefaultExecAllocatorOptions[:]),
		chromedp.ExecPath(browser(t)), chromedp.UserDataDir(t.TempDir()), chromedp.DisableGPU,
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true), chromedp.WSURLReadTimeout(timeout))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium refuses to have one as root.
	}
	allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, cancel := chromedp.NewContext(allocator)
	t.Cleanup(func() {
		if err := chromedp.Cancel(ctx); err != nil {
			t.Errorf("end the browser: %v", err)
		}
		cancel()
		stop()
	})
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start the browser: %v", err)
	}
	return ctx
}

// view is how a page is looked at.
type view struct {
	scheme string // light or dark
	width  int64
}

// rendering holds the observations of a page.
type rendering struct {
	layout     layout
	screenshot []byte
	// requests lists loads other than the page itself. pageErrors holds the console's output.
	requests, pageErrors []string
}

// recorder records a page's activity.
type recorder struct {
	mu     sync.Mutex
	url    string
	result rendering
}

func (r *recorder) observe(event any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		if e.Request.URL != r.url {
			r.result.requests = append(r.result.requests, e.Request.URL)
		}
	case *runtime.EventConsoleAPICalled:
		for _, argument := range e.Args {
			r.result.pageErrors = append(r.result.pageErrors, string(argument.Value))
		}
	case *runtime.EventExceptionThrown:
		r.result.pageErrors = append(r.result.pageErrors, e.ExceptionDetails.Exception.Description)
	case *cdplog.EventEntryAdded:
		r.result.pageErrors = append(r.result.pageErrors, e.Entry.Text)
	}
}

// render opens a page in a tab of its own.
func render(browser context.Context, t *testing.T, url string, as view) rendering {
	t.Helper()
	tab, closeTab := chromedp.NewContext(browser)
	defer closeTab()
	ctx, cancel := context.WithTimeout(tab, timeout)
	defer cancel()
	w := &recorder{url: url}
	if err := chromedp.Do(tab); err != nil {
		t.Fatalf("open a tab: %v", err)
	}
	if err := chromedp.Listen(tab, w.observe); err != nil {
		t.Fatalf("listen to a tab: %v", err)
	}
	if err := w.open(ctx, as); err != nil {
		t.Fatalf("open %s: %v", url, err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.result
}

// open opens the page.
func (r *recorder) open(ctx context.Context, as view) error {
	if _, err := chromedp.Call(ctx, network.Enable, network.EnableParams{}); err != nil {
		return err
	}
	if _, err := chromedp.Call(ctx, cdplog.Enable, cdp.Empty{}); err != nil {
		return err
	}
	media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: as.scheme}}}
	if _, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, media); err != nil {
		return err
	}
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(as.width, 800), chromedp.Navigate(r.url)); err != nil {
		return err
	}
	seen, err := chromedp.Run(ctx, chromedp.Evaluate[layout](measure))
	if err != nil {
		return err
	}
	screenshot, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.layout = seen
	r.result.screenshot = screenshot
	return nil
}
