package attestor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"strings"

	"golang.org/x/oauth2"
)

// refusedStatus matches the error of go-oidc for an answer that refuses the access token. That error has no type.
var refusedStatus = regexp.MustCompile(`^40[013]\b`)

var errUserInfoRefused = errors.New("the userinfo endpoint refuses the access token")

// addUserInfo adds the claims that many providers keep out of the ID token. AD FS and Entra ID can refuse their own access
// token there: the error is then errUserInfoRefused. An outage is another error, since it would give her half a link.
func (l *login) addUserInfo(ctx context.Context, token *oauth2.Token, account string, claims map[string]any) error {
	if l.oidc.UserInfoEndpoint() == "" {
		return nil
	}

	info, err := l.oidc.UserInfo(ctx, oauth2.StaticTokenSource(token))
	switch {
	case err != nil && refusedStatus.MatchString(err.Error()):
		return fmt.Errorf("%w with status %.3s", errUserInfoRefused, err)
	case err != nil:
		return fmt.Errorf("userinfo: %.300s", err)
	case info.Subject != account:
		return errors.New("the login provider's userinfo response describes a different account than the ID token")
	}

	var more map[string]any
	if err := info.Claims(&more); err != nil {
		return err
	}
	for name, value := range more {
		if !reflect.DeepEqual(value, claims[name]) {
			l.unverify(claims, name)
		}
	}
	maps.Copy(claims, more)
	return nil
}

// unverify removes the flags that call a claim of the provider verified, under its name and under ours.
func (l *login) unverify(claims map[string]any, their string) {
	for flag, value := range claims {
		name, ok := strings.CutSuffix(flag, "_verified")
		aboutClaim := ok && (name == their || l.Names[name] == their)
		if aboutClaim && isTrue(value) {
			delete(claims, flag)
		}
	}
}

// Some providers send flags as strings.
func isTrue(flag any) bool  { return flag == true || flag == "true" }
func isFalse(flag any) bool { return flag == false || flag == "false" }

// hasFlag reports whether OpenID Connect defines NAME_verified for a claim.
func hasFlag(name string) bool { return name == "phone_number" || name == "email" }

// renamed returns the claims under our names, without those that the provider calls unverified. With RequireVerified, it also
// leaves out a number or an e-mail address that the provider does not call verified, and returns their names as unflagged.
func (l *login) renamed(theirs map[string]any) (ours map[string]any, unflagged []string) {
	ours = maps.Clone(theirs)
	for name, their := range l.Names {
		ours[name] = theirs[their]
	}

	for name, value := range ours {
		their := cmp.Or(l.Names[name], name)
		flag := theirs[their+"_verified"]
		otherFlag := theirs[name+"_verified"]
		if theirs[name] != nil { // the flag under our name is about the provider's claim of that name
			otherFlag = nil
		}

		needsFlag := l.RequireVerified && value != nil && (hasFlag(name) || hasFlag(their))
		switch {
		case isFalse(flag) || isFalse(otherFlag):
			delete(ours, name)
		case needsFlag && !isTrue(flag) && !isTrue(otherFlag):
			delete(ours, name)
			unflagged = append(unflagged, name)
		}
	}
	return ours, unflagged
}
