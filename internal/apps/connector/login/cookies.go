package login

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	cookieLogin  = "dcann-login-" // and its id: a sealed login
	cookieWallet = "dcann-wallet" // the address that she chose last

	// cookieWorked says that her last login has succeeded. Each login deletes it as it begins. So she can choose again after
	// a no, and if her wallet is gone.
	cookieWorked = "dcann-worked"

	walletMemory = 365 * 24 * time.Hour

	// maxCookies bounds the bytes of a browser's logins. Browsers drop a cookie above 4 KiB, and proxies refuse a header
	// above 8 KiB, in which the application's cookies must fit too.
	maxCookies = 3500
	maxLogin   = 3200 // bytes of one sealed login, which must fit into an answer's header

	// maxHeader is what nginx takes of an answer's header by default, less the lines that are added last.
	maxHeader   = 4096 - 160
	cookieExtra = 130 // bytes of a Set-Cookie line beside its value
)

// headerRoom returns how many more bytes the answer's header may get.
func headerRoom(w http.ResponseWriter) int {
	room := maxHeader
	for name, values := range w.Header() {
		for _, value := range values {
			room -= len(name) + len(value) + len(": \r\n")
		}
	}
	return room
}

// cookies reads and writes the provider's cookies. Each login has its own, so that logins in two tabs both end.
type cookies struct{ secure bool }

// name has the prefix that keeps other hosts of the domain from setting the cookie.
func (c cookies) name(name string) string {
	if c.secure {
		return "__Host-" + name
	}
	return name
}

// set deletes the cookie if life is negative. Lax lets the cookie come with the wallet's answer, and with no other site's form.
func (c cookies) set(w http.ResponseWriter, name, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{Name: c.name(name), Value: url.QueryEscape(value), Path: "/", MaxAge: int(life / time.Second),
		Secure: c.secure, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

func (c cookies) get(r *http.Request, name string) string {
	cookie, err := r.Cookie(c.name(name))
	if err != nil {
		return ""
	}
	value, _ := url.QueryUnescape(cookie.Value)
	return value
}

// addLogin sets a login's cookie. It deletes the oldest login cookies if there is no room for all, as many as the
// header has room for, and the largest of them first.
func (c cookies) addLogin(w http.ResponseWriter, r *http.Request, id, sealed string) {
	all := r.Cookies()
	slices.SortFunc(all, func(a, b *http.Cookie) int { return strings.Compare(b.Name, a.Name) })
	size := len(c.name(cookieLogin)) + len(id) + len(sealed)
	var old []*http.Cookie
	for _, cookie := range all {
		if strings.HasPrefix(cookie.Name, c.name(cookieLogin)) {
			size += len(cookie.Name) + len(cookie.Value)
			if size > maxCookies {
				old = append(old, cookie)
			}
		}
	}

	c.set(w, cookieLogin+id, sealed, loginLife)
	slices.SortStableFunc(old, func(a, b *http.Cookie) int { return len(b.Value) - len(a.Value) })
	for _, cookie := range old {
		if headerRoom(w) >= cookieExtra {
			c.dropLogin(w, strings.TrimPrefix(cookie.Name, c.name(cookieLogin)))
		}
	}
}

func (c cookies) dropLogin(w http.ResponseWriter, id string) {
	c.set(w, cookieLogin+id, "", -time.Second)
}
