package org.trestle.cluster.api;

import java.util.regex.Pattern;

/**
 * Where a member runs, and whether it is a witness.
 *
 * @param site the label of its site, or an empty string if it has none
 * @param witness whether it only votes and keeps the Raft log. A witness serves no clients and has no store
 */
public record Placement(String site, boolean witness) {
    /** Describes a valid site label in error messages. */
    public static final String SITE_SYNTAX =
            "1 to 63 letters, digits, dots, hyphens or underscores that start with a letter or digit, such as east";

    /** Accepts the values of Kubernetes zone labels. */
    private static final Pattern SITE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    /** A member that serves clients and has no site label. */
    public static final Placement NONE = new Placement("", false);

    public Placement {
        if (!site.isEmpty() && !isSiteLabel(site)) {
            throw new IllegalArgumentException("a site label consists of " + SITE_SYNTAX);
        }
    }

    public static boolean isSiteLabel(String text) {
        return SITE.matcher(text).matches();
    }

    /** Returns whether both labels are set and equal, so that one failure can take both away. */
    public static boolean isSameSite(String one, String other) {
        return !one.isEmpty() && one.equals(other);
    }
}
