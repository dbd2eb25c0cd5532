package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// parser knows the five fields of cron(5). It knows neither the weekday 7 nor full names, so parseCron rewrites these.
var parser = cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)

// cronFields are the fields of an expression, each with the values that it takes.
var cronFields = []struct {
	option       cron.ParseOption
	name, values string
}{
	{cron.Minute, "minute", "0 to 59, a list such as 0,30, or a step such as */15"},
	{cron.Hour, "hour", "0 to 23, or ascending ranges such as 9-17 or 22-23,0-4"},
	{cron.Dom, "day of the month", "1 to 31, or ascending ranges such as 1-7 or 28-31,1-2"},
	{cron.Month, "month", "1 to 12, Jan to Dec, or ascending ranges such as Nov-Dec,Jan-Feb"},
	{cron.Dow, "day of the week", "0 to 7 (both are Sunday), Mon to Sun, or a range such as Mon-Fri"},
}

const dayField, monthField, weekdayField = 2, 3, 4

// daysOfWeek are the days of the month on which Sun#1 to Sun#5 can fall.
var daysOfWeek = map[string]string{"1": "1-7", "2": "8-14", "3": "15-21", "4": "22-28", "5": "29-31"}

var descriptors = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// cronFieldsOf also takes a word such as @daily, and a space after the comma in a list.
func cronFieldsOf(expression string) []string {
	expression = cmp.Or(descriptors[strings.ToLower(strings.TrimSpace(expression))], expression)
	if fields := strings.Fields(expression); len(fields) <= len(cronFields) {
		return fields
	}
	return strings.Fields(strings.ReplaceAll(expression, ", ", ","))
}

func parseCron(expression string) (cronSpec, error) {
	fields := cronFieldsOf(expression)
	switch {
	case strings.Contains(expression, "TZ="):
		return cronSpec{}, errors.New("a time zone does not belong in the expression; write it in the field timeZone")
	case len(fields) > 0 && strings.HasPrefix(fields[0], "@"):
		return cronSpec{}, errors.New(
			`write @hourly, @daily, @weekly, @monthly, @yearly, or five fields such as "0 */2 * * *" for every two hours`)
	case len(fields) != len(cronFields):
		return cronSpec{}, fmt.Errorf(
			`has %d fields; write five: minute, hour, day of month, month, day of week, such as "30 2 * * Mon-Fri"`, len(fields))
	}
	plain := slices.Clone(fields)
	weekday, week, monthly := strings.Cut(fields[weekdayField], "#")
	if monthly {
		plain[dayField] = daysOfWeek[week]
		if plain[dayField] == "" || !oneName.MatchString(weekday) || strings.Trim(fields[dayField], "*?") != "" {
			return cronSpec{}, errors.New(
				`for the second Sunday of the month, write "0 4 * * Sun#2": the name of one weekday, 1 to 5, and no day of the month`)
		}
	}
	plain[monthField] = months(fields[monthField])
	plain[weekdayField] = weekdays(weekday)
	schedule, err := parser.Parse(strings.Join(plain, " "))
	if err == nil {
		spec := newCronSpec(schedule.(*cron.SpecSchedule))
		spec.eitherDay = spec.eitherDay && !monthly
		return spec, nil
	}
	for i, field := range cronFields { // The parser does not say which field it rejects.
		if _, err := cron.NewParser(field.option).Parse(plain[i]); err != nil {
			return cronSpec{}, fmt.Errorf("the %s cannot be %q; write %s", field.name, fields[i], field.values)
		}
	}
	return cronSpec{}, err
}

// namesToNumbers replaces each name in a field by its number. A name may be abbreviated to three letters or more.
func namesToNumbers[T interface {
	~int
	fmt.Stringer
}](field string, first, last T) string {
	return cronName.ReplaceAllStringFunc(strings.ToLower(field), func(written string) string {
		for value := first; value <= last; value++ {
			if strings.HasPrefix(strings.ToLower(value.String()), written) {
				return strconv.Itoa(int(value))
			}
		}
		return written
	})
}

var (
	cronName     = regexp.MustCompile(`\b[a-z]{3,}\b`)
	oneName      = regexp.MustCompile(`^[A-Za-z]+$`)
	weekdayRange = regexp.MustCompile(`^0?([0-7])(?:-0?([0-7])(?:/([1-7]))?)?$`)
)

func months(field string) string { return namesToNumbers(field, time.January, time.December) }

// weekdays rewrites the days of the week as numbers from 0 to 6. It expands ranges, so that they may wrap around Sunday, as Fri-Mon does.
func weekdays(field string) string {
	const week = 7
	var days []string
	for item := range strings.SplitSeq(namesToNumbers(field, time.Sunday, time.Saturday), ",") {
		parts := weekdayRange.FindStringSubmatch(item)
		if parts == nil {
			days = append(days, item)
			continue
		}
		first := digit(parts[1])
		last := digit(cmp.Or(parts[2], parts[1]))
		step := digit(cmp.Or(parts[3], "1"))
		if last < first {
			last += week
		}
		for weekday := first; weekday <= last; weekday += step {
			days = append(days, strconv.Itoa(weekday%week))
		}
	}
	return strings.Join(days, ",")
}

func digit(text string) int { return int(text[0] - '0') }
