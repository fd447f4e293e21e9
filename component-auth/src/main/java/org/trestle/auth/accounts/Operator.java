package org.trestle.auth.accounts;

import java.util.Locale;

/** A management account for a person or a program. It cannot log in to XMPP. */
public record Operator(String name, Role role) {

    /** The account's permissions. */
    public enum Role {
        /** The account may use all commands and web pages. */
        ADMIN,
        /** The account may read everything except secrets, and may change nothing. */
        AUDIT,
        /** The account is meant for scripts. It may use all commands, but may not log in to the web pages. */
        API;

        /** Returns the name as operators type it, such as {@code audit}. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
