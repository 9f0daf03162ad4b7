package login

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	// cookieLogin is the name prefix of the cookies that each hold one encrypted login. The login's ID follows the prefix.
	cookieLogin  = "dcann-login-"
	cookieWallet = "dcann-wallet" // the last chosen wallet's address

	// cookieWorked is present if the last login succeeded, and lets the next login skip the wallet chooser. Each login starts by
	// deleting it, so the chooser appears again after a failed login, as when the holder declines or the wallet is gone.
	cookieWorked = "dcann-worked"

	walletMemory = 365 * 24 * time.Hour

	// maxCookies limits the total bytes of a browser's login cookies. Browsers drop a cookie above 4 KiB. Proxies reject a Cookie
	// header above 8 KiB, and the application's cookies share that header.
	maxCookies = 3500
	maxLogin   = 3200 // maximum bytes of one encrypted login. It must fit in a response header.

	// maxHeader is nginx's default limit for response headers, minus room for the lines that are added last.
	maxHeader   = 4096 - 160
	cookieExtra = 130 // bytes of a Set-Cookie line, excluding its value
)

// headerRoom returns how many more bytes fit in the response header.
func headerRoom(w http.ResponseWriter) int {
	room := maxHeader
	for name, values := range w.Header() {
		for _, value := range values {
			room -= len(name) + len(value) + len(": \r\n")
		}
	}
	return room
}

// The type cookies reads and writes the login cookies. Each login has its own cookie, so that logins in two tabs can both finish.
type cookies struct{ secure bool }

// The method name returns a cookie's full name. On https, it adds the __Host- prefix, which stops other hosts in the domain from
// setting the cookie.
func (c cookies) name(name string) string {
	if c.secure {
		return "__Host-" + name
	}
	return name
}

// The method set writes a cookie, or deletes it if the lifetime is negative. With SameSite=Lax, the browser sends the cookie on
// the redirect from the wallet, but not with another site's form post.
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

// addLogin sets a login's cookie. If the login cookies then exceed maxCookies, addLogin deletes the oldest ones. Among those, the
// largest are deleted first, because the response header may not have room for every deletion.
func (c cookies) addLogin(w http.ResponseWriter, r *http.Request, id, encrypted string) {
	all := r.Cookies()
	slices.SortFunc(all, func(a, b *http.Cookie) int { return strings.Compare(b.Name, a.Name) })
	size := len(c.name(cookieLogin)) + len(id) + len(encrypted)
	var old []*http.Cookie
	for _, cookie := range all {
		if strings.HasPrefix(cookie.Name, c.name(cookieLogin)) {
			size += len(cookie.Name) + len(cookie.Value)
			if size > maxCookies {
				old = append(old, cookie)
			}
		}
	}

	c.set(w, cookieLogin+id, encrypted, loginLife)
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
