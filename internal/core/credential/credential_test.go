package credential

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"html"
	"net/url"
	"slices"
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
		{"a\r\nb", "a\nb", Encoding},
		{"pw ", "pw", Different},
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

var wrappings = map[string]func(string) string{
	"alone":          func(v string) string { return v },
	"in a URI":       func(v string) string { return "postgres://" + url.UserPassword("app", v).String() + "@db/shop" },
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
		for _, text := range []string{key, "key: |\n  " + strings.ReplaceAll(key, "\n", "\n  "), inJSON(key), inBase64(key)} {
			if !search.FoundIn([]byte(text)) {
				t.Errorf("not found in %q", text)
			}
		}
		if search.FoundIn([]byte(strings.Replace(key, "MIIE", "MIIF", 1))) {
			t.Error("another key is found")
		}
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
	probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"mysql", "-p" + value}}}}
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
