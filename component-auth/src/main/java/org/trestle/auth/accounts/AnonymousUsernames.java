package org.trestle.auth.accounts;

import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Generates the names of anonymous users (XEP-0175). Every node recognizes them by their format, so nothing must be
 * stored. They start with 8 hexadecimal digits, which conferencing clients use as a nickname.
 */
public final class AnonymousUsernames {
    private static final Pattern FORM = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    private AnonymousUsernames() {}

    /** Returns a new, unguessable name. */
    public static String next() {
        return UUID.randomUUID().toString();
    }

    /**
     * Returns whether this local part has the format of an anonymous name. A real account may also have such a name.
     */
    public static boolean matchesFormat(String local) {
        return local.length() == 36 && FORM.matcher(local).matches();
    }
}
