package org.trestle.feature.jitsi;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ReservedDomain;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** The installations of Jitsi Meet on this server. A lookup costs one volatile read. */
public final class JitsiInstallations {
    /** The replicated table, with one row per installation, keyed by domain. */
    public static final String TABLE = "jitsi";

    private final Tables tables;
    private volatile Map<String, JitsiInstallation> known = Map.of();

    JitsiInstallations(Tables tables) {
        this.tables = tables;
    }

    ListenerRegistration follow(Runnable changed) {
        ListenerRegistration subscription = tables.watch(TABLE, (before, after) -> {
            refresh();
            changed.run();
        });
        refresh();
        changed.run();
        return subscription;
    }

    private void refresh() {
        Map<String, JitsiInstallation> fresh = new TreeMap<>();
        all(tables).forEach(each -> fresh.put(each.domain(), each));
        known = fresh;
    }

    /** Returns all installations, sorted by domain. */
    public static List<JitsiInstallation> all(Tables tables) {
        return tables.rows(TABLE).stream().map(JitsiInstallation::decode).toList();
    }

    public static List<ReservedDomain> reservedDomains(Tables tables) {
        List<ReservedDomain> reserved = new ArrayList<>();
        for (JitsiInstallation each : all(tables)) {
            String release = "xmpp jitsi disable " + each.domain();
            for (String label : List.of("auth", "guest", "recorder", "hidden")) {
                reserved.add(
                        new ReservedDomain(each.service(label), ReservedDomain.Use.ACCOUNTS, "Jitsi Meet", release));
            }
            reserved.add(new ReservedDomain(each.rooms(), ReservedDomain.Use.MEETINGS, "Jitsi Meet", release));
            reserved.add(new ReservedDomain(each.breweries(), ReservedDomain.Use.ROOMS, "Jitsi Meet", release));
        }
        return reserved;
    }

    /** Returns the installation of a domain, or null if it has none. */
    public static @Nullable JitsiInstallation of(Tables tables, String domain) {
        Row row = tables.get(TABLE, domain);
        return row == null ? null : JitsiInstallation.decode(row);
    }

    /** Adds a write to {@code change} that stores the installation. */
    public static Change.Builder put(Change.Builder change, JitsiInstallation installation) {
        return change.put(TABLE, installation.domain(), installation.encode());
    }

    Collection<JitsiInstallation> all() {
        return known.values();
    }

    /** Returns the installation with this login domain, or null if there is none. */
    public @Nullable JitsiInstallation at(String domain) {
        return known.get(domain);
    }

    /**
     * Returns the installation whose meeting rooms are at this domain, or null. A domain can be both the room domain of
     * one installation and a tenant domain of another; the installation that has it as its room domain then takes
     * precedence.
     */
    public @Nullable JitsiInstallation ofMeetings(String domain) {
        JitsiInstallation found = null;
        for (JitsiInstallation each : known.values()) {
            if (each.hasMeetings(domain) && (found == null || domain.equals(each.rooms()))) {
                found = each;
            }
        }
        return found;
    }
}
