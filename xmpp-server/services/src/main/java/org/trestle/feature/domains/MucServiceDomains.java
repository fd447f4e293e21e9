package org.trestle.feature.domains;

import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.policy.LocalDomains;

/**
 * The domains that host rooms: the {@code conference} subdomain of each local domain, unless an operator has removed
 * it, and the domains that an operator has added. A lookup costs one volatile read.
 */
public final class MucServiceDomains {
    /** The replicated table that maps a domain to whether it hosts rooms. */
    public static final String TABLE = "room-services";

    private static final String DEFAULT_PREFIX = "conference.";

    private final Tables tables;
    private final LocalDomains domains;
    private volatile Set<String> known = Set.of();

    public MucServiceDomains(Tables tables, LocalDomains domains) {
        this.tables = tables;
        this.domains = domains;
    }

    /**
     * Starts watching the replicated tables. {@code onDisabled} is called, on the thread that applies the log, for each
     * domain that stops hosting rooms.
     */
    public ListenerRegistration follow(Consumer<String> onDisabled) {
        ListenerRegistration own = tables.watch(TABLE, (before, after) -> refresh(onDisabled));
        ListenerRegistration ofServer = tables.watch(LocalDomains.TABLE, (before, after) -> refresh(onDisabled));
        refresh(onDisabled);
        return () -> {
            own.close();
            ofServer.close();
        };
    }

    private void refresh(Consumer<String> onDisabled) {
        Set<String> before = known;
        Set<String> now = Set.copyOf(all(tables, domains.all()));
        known = now;
        before.stream().filter(each -> !now.contains(each)).forEach(onDisabled);
    }

    /**
     * Returns all domains that host a MUC service, sorted. {@code domains} are the server's local domains, each of
     * which has a {@code conference} subdomain by default.
     */
    public static Set<String> all(Tables tables, Iterable<String> domains) {
        Set<String> all = new TreeSet<>();
        domains.forEach(each -> all.add(DEFAULT_PREFIX + each));
        for (Row row : tables.rows(TABLE)) {
            if (isOn(row)) {
                all.add(row.key());
            } else {
                all.remove(row.key());
            }
        }
        return all;
    }

    /** Enables or disables rooms on a domain. Disabling removes all occupants. */
    public static CompletionStage<Tables.Outcome> set(Tables tables, String domain, boolean on) {
        return tables.commit(put(Change.of(), domain, on).build());
    }

    /** Adds a write to {@code change} that enables or disables rooms on a domain. A null value restores the default. */
    public static Change.Builder put(Change.Builder change, String domain, @Nullable Boolean on) {
        return on == null
                ? change.delete(TABLE, domain)
                : change.put(TABLE, domain, new byte[] {(byte) (on ? '1' : '0')});
    }

    private static boolean isOn(Row row) {
        return row.value().length > 0 && row.value()[0] == '1';
    }

    public boolean test(String domain) {
        return known.contains(domain);
    }

    /**
     * Returns the MUC domains to advertise to the users of a local domain. These are the MUC domains under this domain,
     * and the MUC domains that are not under any local domain.
     */
    public Set<String> of(String domain) {
        Set<String> all = new TreeSet<>();
        for (String each : known) {
            String owner = owner(each);
            if (owner == null || owner.equals(domain)) {
                all.add(each);
            }
        }
        return all;
    }

    private @Nullable String owner(String service) {
        for (int dot = service.indexOf('.'); dot >= 0; dot = service.indexOf('.', dot + 1)) {
            String above = service.substring(dot + 1);
            if (domains.test(above)) {
                return above;
            }
        }
        return null;
    }
}
