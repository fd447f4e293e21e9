package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;

/**
 * Size limits of replicated data. The classes that submit commands reject oversized input with
 * {@link IllegalArgumentException} before sending it. The state machine checks it again, so all nodes of a cluster must
 * have the same limits.
 */
public final class StateLimits {
    /** Maximum size of an encoded command, equal to the limit of the log. */
    public static final int COMMAND_BYTES = 512 << 10;

    /** Maximum size of a table's name. */
    public static final int TABLE_BYTES = 64;

    /** Maximum size of a row's key. */
    public static final int KEY_BYTES = 4 << 10;

    /** Maximum size of a row's value. It leaves room for the key in one command. */
    public static final int VALUE_BYTES = 500 << 10;

    /** Maximum number of writes in one change. */
    public static final int CHANGE_OPS = 10_000;

    /** Maximum number of non-empty tables. */
    public static final int TABLES = 256;

    /** Maximum number of rows in all tables. */
    public static final int ROWS = 4_000_000;

    /** Maximum total size of all keys and values. */
    public static final long ROWS_BYTES = 1L << 30;

    /**
     * Maximum size of an account, a component domain or a resource (RFC 7622: two parts of 1023 bytes and the at sign).
     */
    public static final int NAME_BYTES = 2047;

    /** Maximum size of a session or connection ID. */
    public static final int SESSION_BYTES = 256;

    /** Maximum size of a binding's attributes. */
    public static final int ATTRIBUTES_BYTES = 16 << 10;

    /** Maximum number of bindings in the cluster. */
    public static final int BINDINGS = 2_000_000;

    /** Maximum number of bound resources of one account. */
    public static final int RESOURCES = 1_000;

    /** Maximum number of connections of all components. */
    public static final int ATTACHMENTS = 100_000;

    /** Maximum number of connections of one component. */
    public static final int CONNECTIONS = 64;

    /** Maximum number of members, including those that are down. */
    public static final int MEMBERS = 64;

    /**
     * Number of removed nodes that are remembered so that their messages can be rejected. The oldest are forgotten
     * first.
     */
    public static final int REMOVED = 1_024;

    private StateLimits() {}

    static String text(String subject, String value, int limit) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException(subject + " is empty");
        }
        if (hasSurrogate(value) && !StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
            throw new IllegalArgumentException(subject + " contains an unpaired surrogate");
        }
        // A char encodes to at most three bytes, so most strings need not be encoded for this check.
        if (value.length() > limit / 3 && value.getBytes(StandardCharsets.UTF_8).length > limit) {
            throw new IllegalArgumentException(subject + " has more than " + limit + " bytes");
        }
        return value;
    }

    private static boolean hasSurrogate(String value) {
        for (int i = 0; i < value.length(); i++) {
            if (Character.isSurrogate(value.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    static byte[] bytes(String subject, byte[] value, int limit) {
        if (value.length > limit) {
            throw new IllegalArgumentException(subject + " has " + value.length + " bytes, more than " + limit);
        }
        return value;
    }
}
