// The files, the records, and the server of a generated store. Any failed file operation ends the process.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/http"
	"os"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

var settings struct {
	Protocol, Spelling, Numbering, Temporaries, Unit string
	Port, Every                                      int
	InBackground, MaintainsAtStart, Logs             bool
}

var (
	folder, lastRecord     string
	folderFile, logFile    *os.File
	values                 = map[string]string{}
	pending                = map[string]int{}
	lock                   sync.Mutex
	workIsDue              = make(chan struct{}, 1)
	serving, workerHasLock bool
	digits                 = regexp.MustCompile(`\d+`)
	intactRecords          = regexp.MustCompile(`^(?:\w+ \w+\n)*`)
)

func fail(message string) {
	fmt.Fprintln(os.Stderr, "fatal:", message)
	os.Exit(1)
}

func check(err error) {
	if err != nil {
		fail(err.Error())
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

// Files

func path(name string) string {
	return map[string]string{"absolute": folder + "/", "dot": "./", "dot-dot": "work/../"}[settings.Spelling] + name
}

func exists(name string) bool {
	_, err := os.Stat(path(name))
	return err == nil
}

func readText(name string) string    { return string(must(os.ReadFile(path(name)))) }
func readLines(name string) []string { return strings.Fields(readText(name)) }

func listMatching(matches func(name string) bool) (names []string) {
	for _, entry := range must(os.ReadDir(folder)) {
		if matches(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	return names
}

func listFiles(series string) []string {
	return listMatching(func(name string) bool { return digits.ReplaceAllString(name, "#") == series })
}

func listTemporaries() []string {
	return listMatching(func(name string) bool { return strings.HasSuffix(name, ".tmp") })
}

func nextName(series string) string {
	number := 1
	if names := listFiles(series); len(names) > 0 {
		number += must(strconv.Atoi(digits.FindString(last(names))))
	}
	if now := int(time.Now().UnixMilli()); settings.Numbering == "timestamps" && now > number {
		number = now
	}
	return strings.Replace(series, "#", fmt.Sprintf("%06d", number), 1)
}

func temporaryName(name string) string {
	if settings.Temporaries == "fixed" {
		return name + ".tmp"
	}
	return fmt.Sprintf("%s.%d.tmp", name, rand.Uint32())
}

func writeFile(name string, text string) { check(os.WriteFile(path(name), []byte(text), 0o644)) }

func syncAndClose(file *os.File) {
	check(file.Sync())
	check(file.Close())
}

func writeSynced(name string, text string) {
	file := must(os.Create(path(name)))
	must(file.WriteString(text))
	syncAndClose(file)
}

func truncate(name string, length int) {
	file := must(os.OpenFile(path(name), os.O_RDWR, 0))
	check(file.Truncate(int64(length)))
	syncAndClose(file)
}

func syncFile(name string)          { syncAndClose(must(os.OpenFile(path(name), os.O_RDWR, 0))) }
func syncFolder()                   { check(folderFile.Sync()) }
func rename(from string, to string) { check(os.Rename(path(from), path(to))) }
func remove(name string)            { check(os.Remove(path(name))) }

func appendLog(record string) {
	lastRecord = record
	must(logFile.WriteString(record))
}

func syncLog() {
	if err := syscall.Fdatasync(int(logFile.Fd())); err != nil {
		// A record whose sync has failed stays readable, but never becomes durable.
		check(logFile.Truncate(must(logFile.Stat()).Size() - int64(len(lastRecord))))
		fail(err.Error())
	}
}

func openLog(name string) {
	if logFile != nil {
		check(logFile.Close())
	}
	logFile = must(os.OpenFile(path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644))
}

// Records

func intactPart(text string) string { return intactRecords.FindString(text) }

func parseInto(records map[string]string, text string) map[string]string {
	words := strings.Fields(intactPart(text))
	for i := 0; i < len(words); i += 2 {
		records[words[i]] = words[i+1]
	}
	return records
}

func sortedKeys(records map[string]string) (keys []string) {
	for key := range records {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	return keys
}

func serialize(records map[string]string) string {
	var text strings.Builder
	for _, key := range sortedKeys(records) {
		text.WriteString(key + " " + records[key] + "\n")
	}
	return text.String()
}

func latestRecords(names []string) string {
	records := map[string]string{}
	for _, name := range names {
		parseInto(records, readText(name))
	}
	return serialize(records)
}

func apply(text string)            { parseInto(values, text) }
func dump() string                 { return serialize(values) + "END\n" }
func isComplete(table string) bool { return table == intactPart(table)+"END\n" }
func keysIn(text string) []string  { return sortedKeys(parseInto(map[string]string{}, text)) }
func keyList() string              { return strings.Join(append(sortedKeys(values), ""), "\n") }
func recordOf(key string) string   { return key + " " + values[key] + "\n" }

// Lists

func size(text string) int               { return len(text) }
func count(names []string) int           { return len(names) }
func last(names []string) string         { return names[len(names)-1] }
func allButLast(names []string) []string { return names[:len(names)-1] }

func newestFirst(names []string) (reversed []string) {
	for i := len(names) - 1; i >= 0; i-- {
		reversed = append(reversed, names[i])
	}
	return reversed
}

func contains(names []string, name string) bool {
	for _, each := range names {
		if each == name {
			return true
		}
	}
	return false
}

// The server

func note(message string) {
	if settings.Logs {
		fmt.Println(message)
	}
}

func isServing() bool { return serving }
func isDue() bool     { return pending[settings.Unit] >= settings.Every }

func allowWrites() {
	if workerHasLock {
		workerHasLock = false
		lock.Unlock()
	}
}

func runMaintenance() {
	pending = map[string]int{}
	maintain()
}

func workInBackground() {
	for {
		if settings.Unit == "seconds" {
			time.Sleep(time.Duration(settings.Every) * time.Second)
		} else {
			<-workIsDue
		}
		lock.Lock()
		workerHasLock = true
		if isDue() || settings.Unit == "seconds" && pending["writes"] > 0 {
			runMaintenance()
		}
		allowWrites()
	}
}

func put(key string, value string) {
	lock.Lock()
	defer lock.Unlock()
	values[key] = value
	pending["writes"]++
	pending["bytes"] += len(recordOf(key))
	store(recordOf(key))
	if isDue() && !settings.InBackground {
		runMaintenance()
	} else if isDue() && len(workIsDue) == 0 {
		workIsDue <- struct{}{}
	}
}

func get(key string) (string, bool) {
	lock.Lock()
	defer lock.Unlock()
	value, found := values[key]
	return value, found
}

func answerLine(connection net.Conn) {
	defer connection.Close()
	line, err := bufio.NewReader(connection).ReadString('\n')
	words := strings.Fields(line)
	if err != nil || len(words) < 2 {
		return
	}
	if words[0] == "SET" {
		put(words[1], words[2])
		fmt.Fprintln(connection, "OK")
	} else if value, found := get(words[1]); found {
		fmt.Fprintln(connection, value)
	} else {
		fmt.Fprintln(connection, "NOT_FOUND")
	}
}

func answerHTTP(response http.ResponseWriter, request *http.Request) {
	key := strings.TrimPrefix(request.URL.Path, "/kv/")
	if body, err := io.ReadAll(request.Body); err != nil {
		http.Error(response, "incomplete request", http.StatusBadRequest)
	} else if request.Method == http.MethodPut {
		put(key, string(body))
		fmt.Fprint(response, "OK")
	} else if value, found := get(key); found {
		fmt.Fprint(response, value)
	} else {
		http.NotFound(response, request)
	}
}

func main() {
	check(json.Unmarshal(must(os.ReadFile("settings.json")), &settings))
	folder = os.Args[1]
	check(os.MkdirAll(folder+"/work", 0o755))
	folderFile = must(os.Open(folder))
	if settings.Spelling != "absolute" {
		check(os.Chdir(folder))
	}
	openStore()
	if settings.MaintainsAtStart {
		runMaintenance()
	}
	serving = true
	if settings.InBackground {
		go workInBackground()
	}
	listener := must(net.Listen("tcp", ":"+strconv.Itoa(settings.Port)))
	note("ready")
	if settings.Protocol == "http" {
		check(http.Serve(listener, http.HandlerFunc(answerHTTP)))
	}
	for {
		if connection, err := listener.Accept(); err == nil {
			go answerLine(connection)
		}
	}
}
