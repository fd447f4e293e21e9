package org.trestle.cluster.api;

import java.util.stream.Stream;

/**
 * The kinds of rows about sites and restarts. They share their table with the membership metadata and the members' memory limits,
 * because all of these belong to one cluster, and backups do not restore them.
 */
public enum ClusterRow {
    /** The single row that names the site that should have the leader. */
    PREFERRED_SITE("preferred-site"),
    /** A member's {@link Placement}. */
    PLACEMENT("placement/"),
    /** A site that an operator has drained. */
    DRAINING_SITE("draining-site/"),
    /** The single row that names the member that may restart now. */
    RESTART_SLOT("restart-slot"),
    /** A member whose services have not been verified since its restart. */
    INCOMPLETE_RESTART("restart/");

    public static final String TABLE = "cluster";

    private final String prefix;

    ClusterRow(String prefix) {
        this.prefix = prefix;
    }

    /** Returns the key of a single row. */
    public String key() {
        return prefix;
    }

    /** Returns the key of the row about a member or a site. */
    public String key(String subject) {
        return prefix + subject;
    }

    /** Returns the member or the site that a row of this kind describes. */
    public String subjectOf(Row row) {
        return row.key().substring(prefix.length());
    }

    public Stream<Row> rows(Tables tables) {
        return tables.rows(TABLE, prefix).stream();
    }
}
