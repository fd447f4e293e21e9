package org.trestle.xmpp.feature.jitsi;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Tables;

/** The installations of Jitsi Meet that this server has. One volatile read a question. */
public final class Setups {
    /** The replicated table: the domain of each. */
    public static final String TABLE = "jitsi";

    private final Tables tables;
    private volatile Map<String, Setup> known = Map.of();

    Setups(Tables tables) {
        this.tables = tables;
    }

    Subscription follow(Runnable changed) {
        Subscription subscription = tables.watch(TABLE, (before, after) -> {
            refresh();
            changed.run();
        });
        refresh();
        changed.run();
        return subscription;
    }

    private void refresh() {
        Map<String, Setup> fresh = new TreeMap<>();
        all(tables).forEach(each -> fresh.put(each.domain(), each));
        known = fresh;
    }

    /** In order. */
    public static List<Setup> all(Tables tables) {
        return tables.rows(TABLE).stream().map(Setup::decode).toList();
    }

    /** Null when there is none. */
    public static @Nullable Setup of(Tables tables, String domain) {
        Row row = tables.get(TABLE, domain);
        return row == null ? null : Setup.decode(row);
    }

    /** Adds to a change that there is this one. */
    public static Change.Builder put(Change.Builder change, Setup setup) {
        return change.put(TABLE, setup.domain(), setup.encode());
    }

    Collection<Setup> all() {
        return known.values();
    }

    /** Whose people log in to this domain; null when there is none. */
    public @Nullable Setup at(String domain) {
        return known.get(domain);
    }

    /** Returns the installation whose meetings are at this domain, or null. An installation precedes a tenant of the same name. */
    public @Nullable Setup ofMeetings(String domain) {
        Setup found = null;
        for (Setup each : known.values()) {
            if (each.hasMeetings(domain) && (found == null || domain.equals(each.rooms()))) {
                found = each;
            }
        }
        return found;
    }
}
