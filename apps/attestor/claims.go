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

// refusedStatus matches go-oidc's error for a rejected access token. That error has no type of its own.
var refusedStatus = regexp.MustCompile(`^40[013]\b`)

var errUserInfoRefused = errors.New("the userinfo endpoint refuses the access token")

// addUserInfo adds the claims from the userinfo endpoint, because many identity providers omit them from the ID token. AD FS and
// Entra ID can reject their own access token at that endpoint. addUserInfo then returns errUserInfoRefused, and the caller
// continues with the ID token alone. If the endpoint is down, addUserInfo returns a different error, which fails the login so
// that the holder does not get an identity link with claims missing.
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
		return errors.New("the identity provider's userinfo response describes a different account than the ID token")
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

// unverify deletes the flags that mark one claim as verified. The parameter "their" is the identity provider's name for the
// claim. A flag is called NAME_verified, where NAME is either the provider's or the attestor's name for the claim.
func (l *login) unverify(claims map[string]any, their string) {
	for flag, value := range claims {
		name, ok := strings.CutSuffix(flag, "_verified")
		aboutClaim := ok && (name == their || l.Names[name] == their)
		if aboutClaim && isTrue(value) {
			delete(claims, flag)
		}
	}
}

// isTrue reports whether a flag is true or the string "true". Some identity providers send flags as strings.
func isTrue(flag any) bool  { return flag == true || flag == "true" }
func isFalse(flag any) bool { return flag == false || flag == "false" }

// hasFlag reports whether OpenID Connect defines a "verified" flag for the claim, such as email_verified for email.
func hasFlag(name string) bool { return name == "phone_number" || name == "email" }

// The method renamed converts the identity provider's claim names to the attestor's, and omits the claims that are marked as
// unverified. With RequireVerified, it also omits a phone number or e-mail address that has no NAME_verified flag. The result
// "unflagged" lists the claims that were omitted for lack of a flag.
func (l *login) renamed(theirs map[string]any) (ours map[string]any, unflagged []string) {
	ours = maps.Clone(theirs)
	for name, their := range l.Names {
		ours[name] = theirs[their]
	}

	for name, value := range ours {
		their := cmp.Or(l.Names[name], name)
		flag := theirs[their+"_verified"]
		otherFlag := theirs[name+"_verified"]
		// Suppose that the provider's msisdn is renamed to phone_number. If the provider also sends a phone_number claim, then
		// phone_number_verified describes that claim, and not msisdn.
		if theirs[name] != nil {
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
