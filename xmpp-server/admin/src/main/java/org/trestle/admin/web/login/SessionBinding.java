package org.trestle.admin.web.login;

/**
 * What a session depends on, besides its password. The values are appended to the session's token. That cannot be altered,
 * because a session is stored under the digest of its whole token, and a member of any release treats the token as opaque.
 *
 * @param browser the {@linkplain BrowserKey#digest digest of the browser's key}
 * @param role the {@linkplain AdminAccounts#roleVersion version of the account's role}; empty in the token of an earlier release
 */
record SessionBinding(String browser, String role) {
    static final SessionBinding NONE = new SessionBinding("", "");

    static SessionBinding of(String token) {
        String[] parts = token.split("\\.", -1);
        return parts.length == 3 ? new SessionBinding(parts[1], parts[2]) : NONE;
    }

    String suffix() {
        return "." + browser + "." + role;
    }
}
