package org.trestle.admin.web.login;

import java.util.Locale;

/** Why the cookie of a session no longer admits its holder. */
enum SessionEnd {
    EXPIRED("this session has expired"),
    LOGGED_OUT("this browser has logged out"),
    DISABLED("the account of this session is disabled"),
    REMOVED("the account of this session was deleted, or is no longer an administrator"),
    PASSWORD("the password was changed, or all logins of the account were revoked"),
    ROLE("the role of the account was changed");

    private final String description;

    SessionEnd(String description) {
        this.description = description;
    }

    String message() {
        return description + "; log in again";
    }

    /** Returns the keyword by which the pages choose their text. */
    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
