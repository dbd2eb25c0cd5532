package credential

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"html"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf16"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"
)

func TestCompareNamesWhatAnEditorAdds(t *testing.T) {
	for _, tc := range []struct {
		file, stored string
		want         Comparison
	}{
		{"pw", "pw", Equal},
		{"pw\n", "pw\n", Equal},
		{"pw\n", "pw", FinalNewline},
		{"pw", "pw\n", FinalNewline},
		{"pw\r\n", "pw", FinalNewline},
		{"\ufeffpw", "pw", Encoding},
		{"\xff\xfep\x00w\x00\r\x00\n\x00", "pw", Encoding},
		{"\xff\xfep\x00w\x00\n", "pw", Encoding},
		{"a\r\nb", "a\nb", Encoding},
		{"pw ", "pw", FinalNewline},
		{"pw \n", "pw", FinalNewline},
		{"p w", "pw", Different},
		{"pw", "pw2", Different},
	} {
		if got := Value(tc.file).Compare([]byte(tc.stored)); got != tc.want {
			t.Errorf("%q and %q: got %d, want %d", tc.file, tc.stored, got, tc.want)
		}
	}
}

func mustSearch(t rapid.TB, value string) *Search {
	search, err := NewSearch(Value(value))
	if err != nil {
		t.Fatal(err)
	}
	return search
}

func inJSON(text string) string {
	encoded, _ := json.Marshal(text) // A string always encodes.
	return string(encoded)
}

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func inURI(password string) string {
	return "postgres://" + url.UserPassword("app", password).String() + "@db/shop"
}

func doubling(char, text string) string { return strings.ReplaceAll(text, char, char+char) }

func inGzip(text string) string {
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	_, _ = writer.Write([]byte(text)) // A buffer accepts everything.
	_ = writer.Close()
	return packed.String()
}

// inConfig makes a text long enough that gzip compresses it. A short one is stored as it is.
func inConfig(text string) string {
	return strings.Repeat("- job_name: node\n", 50) + "  password: " + text + "\n"
}

var wrappings = map[string]func(string) string{
	"alone":          func(v string) string { return v },
	"in a URI":       inURI,
	"in a query":     func(v string) string { return "jdbc:postgresql://db/shop?password=" + url.QueryEscape(v) + "&ssl=true" },
	"in JSON":        func(v string) string { return `{"password":` + inJSON(v) + "}" },
	"in PHP's JSON":  func(v string) string { return strings.ReplaceAll(inJSON(v), "/", `\/`) },
	"in YAML":        func(v string) string { return "password: '" + strings.ReplaceAll(v, "'", "''") + "'\n" },
	"in XML":         func(v string) string { return "<password>" + html.EscapeString(v) + "</password>" },
	"in .pgpass":     func(v string) string { return "db:5432:*:app:" + strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(v) },
	"in Docker auth": func(v string) string { return `{"auths":{"r":{"auth":"` + inBase64("robot:"+v) + `"}}}` },
	"in nested auth": func(v string) string { return inBase64(`{"auth":"` + inBase64("ci:"+v) + `"}`) },
	"in a header":    func(v string) string { return "Authorization: Basic " + inBase64("a:"+v) + "\nAccept: */*" },
	"in a URL token": func(v string) string { return "/hooks/x" + base64.RawURLEncoding.EncodeToString([]byte(v)) },
	"in UTF-16": func(v string) string {
		encoded, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeffpw="+v+"\r\n"))) // The type has a fixed size.
		return string(encoded)
	},
	"a URI in base64": func(v string) string { return inBase64("amqp://" + url.UserPassword("app", v).String() + "@mq") },

	"a URI with %%":         func(v string) string { return "sqlalchemy.url = " + doubling("%", inURI(v)) },
	"a URI with $$":         func(v string) string { return doubling("$", inURI(v)) },
	"JSON in YAML":          func(v string) string { return "db: '" + doubling("'", inJSON(v)) + "'" },
	"JSON in CSV":           func(v string) string { return `db,"` + doubling(`"`, inJSON(v)) + `"` },
	"JSON in a shell":       func(v string) string { return "DB='" + strings.ReplaceAll(inJSON(v), "'", `'\''`) + "'" },
	"with both %% and $$":   func(v string) string { return doubling("%", doubling("$", v)) },
	"a URI in binary data":  func(v string) string { return "\x00\x9c" + inURI(v) + "\xff\x01" },
	"base64 in a query":     func(v string) string { return doubling("%", inJSON("?a=1&token="+url.QueryEscape(inBase64(v)))) },
	"a manifest in gzip":    func(v string) string { return inBase64(inGzip(inJSON(inConfig(inBase64(inURI(v)))))) },
	"in gzip":               func(v string) string { return inGzip(inConfig(v)) },
	"in a second gzip file": func(v string) string { return "\x00" + inGzip("first") + "\x00" + inGzip(inConfig(v)) },
	"in gzip that is cut":   func(v string) string { return strings.TrimRight(inGzip(inConfig(v)), "\x00") },
	"base64 in gzip":        func(v string) string { return inGzip(inConfig(inBase64(v))) },
	"in gzip in base64":     func(v string) string { return "# config\n" + inBase64(inGzip(inConfig(v))) },
	"in five encodings":     func(v string) string { return inBase64(inGzip(inConfig(inJSON(doubling("%", inURI(v)))))) },
}

func TestASearchFindsTheValueAndNotItsSuccessor(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		stem := rapid.StringMatching(`[a-z][!-~ äß]{8,30}`).Draw(t, "stem")
		search := mustSearch(t, stem+"1"+rapid.SampledFrom([]string{"", "\n", "\r\n"}).Draw(t, "end of the file"))
		for name, wrap := range wrappings {
			if !search.FoundIn([]byte(wrap(stem + "1"))) {
				t.Errorf("not found %s", name)
			}
			if search.FoundIn([]byte(wrap(stem + "2"))) {
				t.Errorf("the next value is found %s", name)
			}
		}
	})
}

func TestASearchFindsAKeyThatIsIndentedOrEscaped(t *testing.T) {
	const key = "-----BEGIN KEY-----\nMIIEvQIBADANBg\nkqhkiG9w0BAQEF\n-----END KEY-----\n"
	for _, file := range []string{key, "\ufeff" + strings.ReplaceAll(key, "\n", "\r\n")} {
		search := mustSearch(t, file)
		for _, text := range []string{key, "key: |\n  " + strings.ReplaceAll(key, "\n", "\n  "), inJSON(key), inBase64(key), inGzip(inConfig(inJSON(key)))} {
			if !search.FoundIn([]byte(text)) {
				t.Errorf("not found in %q", text)
			}
		}
		if search.FoundIn([]byte(strings.Replace(key, "MIIE", "MIIF", 1))) {
			t.Error("another key is found")
		}
	}
}

func TestUnpackingHasALimit(t *testing.T) {
	const value = "correct-horse"
	filler := strings.Repeat("\x00", MaxUnpackedSize)
	full := inGzip(filler)
	var many string
	for i := range maxUnpackedTotal/MaxUnpackedSize + 1 {
		many += inBase64(full+strconv.Itoa(i)) + " "
	}
	for name, tc := range map[string]struct {
		text string
		want Match
	}{
		"a file at the limit":                 {full, NotFound},
		"a file at the limit among escapes":   {`%41,\t,&lt;,$$,'',` + inBase64(full), NotFound},
		"a file of one more byte":             {inGzip(filler + "x"), TooLarge},
		"the value beyond the limit":          {inBase64(full + inGzip(inConfig(value))), TooLarge},
		"the value before the limit":          {inGzip(inConfig(value)) + full, Found},
		"the value beside a large file":       {inBase64(full+full) + " " + inBase64(value), Found},
		"many files in a file":                {inGzip(many), TooLarge},
		"only the beginning of gzip's header": {"some binary data" + string(gzipMagic), NotFound},
	} {
		if got := mustSearch(t, value).Find([]byte(tc.text)); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}

func TestTheShapeOfAFile(t *testing.T) {
	for file, want := range map[string]Shape{
		"correct-horse\n":                Plain,
		"x7Kq9ZpL2mVw8RtY":               Plain,
		"postgres://db/shop?ssl=true":    Plain,
		`"correct-horse`:                 Plain,
		"correct-horse==":                Plain,
		inBase64("correct-horse") + "\n": Base64,
		inBase64("twelve-bytes"):         Base64,
		inBase64("\x00\xff\x01binary!"):  Base64,
		`"correct-horse"` + "\r\n":       Quoted,
		"'correct-horse'":                Quoted,
		"password=correct-horse":         Assignment,
		"export DB_PASSWORD='correct'":   Assignment,
		"db.password: correct-horse":     Assignment,
	} {
		if got := mustSearch(t, file).Shape(); got != want {
			t.Errorf("%q: got %d, want %d", file, got, want)
		}
	}
}

func BenchmarkSearch(b *testing.B) {
	random := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random) // It never fails.
	search := mustSearch(b, "correct-horse")
	for name, text := range map[string][]byte{
		"binary":   random,
		"base64":   []byte(inBase64(string(random))),
		"minified": bytes.Repeat([]byte(`{"expr":"rate(http_requests_total{a=\"$$1\"})","unit":"%%","url":"?q=%20&amp;","b":""},`), 1<<13),
		"YAML":     bytes.Repeat([]byte("- source_labels: [__meta_kubernetes_namespace]\n  regex: \"(.+)\\\\d%20&amp;\"\n"), 1<<14),
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				search.Find(text)
			}
		})
	}
}

func TestAShortValueIsRefusedWithoutBeingShown(t *testing.T) {
	for _, value := range []string{"", "hunter2", "  hunter2\r\n", "\xff\xfeh\x00u\x00n\x00t\x00"} {
		if _, err := NewSearch(Value(value)); err == nil || strings.Contains(err.Error(), "hunt") {
			t.Errorf("%q: got %v", value, err)
		}
	}
}

func TestLiteralsInAPod(t *testing.T) {
	const value = "correct-horse"
	probe := &corev1.Probe{Exec: &corev1.ExecAction{Command: []string{"mysql", "-p" + value}}}
	got := mustSearch(t, value).LiteralsIn(&corev1.PodSpec{
		InitContainers: []corev1.Container{{Name: "migrate", Args: []string{"--password=" + value}}},
		Containers: []corev1.Container{
			{Name: "app", Env: []corev1.EnvVar{{Name: "USER", Value: "application"}, {Name: "URL", Value: "redis://:" + value + "@cache"}}},
			{Name: "db", LivenessProbe: probe},
		},
	})
	want := []string{"the arguments of container migrate", "the variable URL of container app", "a probe or hook of container db"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
