package org.trestle.auth.accounts;

import java.util.Locale;

/** A management account for a person or a program. It cannot log in to XMPP. */
public record Operator(String name, Role role) {

    /** The account's permissions. */
    public enum Role {
        /** May do everything. */
        ADMIN,
        /** May read everything except secrets, and change nothing. */
        AUDIT,
        /** May do everything that a program needs, which excludes the web pages. */
        API;

        /** Returns the name as operators type it, such as {@code audit}. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
