package org.trestle.feature.ldap;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapSession;
import org.trestle.auth.ldap.LdapUser;
import org.trestle.base.time.Timers;

/**
 * Reads the members of the groups that become shared rosters. Each group takes one request, so reading many groups is
 * spread over several synchronizations. Not thread-safe; blocks.
 */
final class RosterGroupReader {
    /**
     * After a pause of this length, for example while another node was the leader, the earlier results are discarded.
     * They would otherwise undo newer changes to the rosters.
     */
    private static final Duration MAX_PAUSE = Duration.ofMinutes(5);

    private final Timers timers;
    private Map<LdapSession.RosterGroup, Set<String>> partial = new HashMap<>();
    private @Nullable Map<LdapSession.RosterGroup, Set<String>> complete;
    private long lastReadNanos;

    RosterGroupReader(Timers timers) {
        this.timers = timers;
        this.lastReadNanos = timers.nanos();
    }

    /**
     * Continues to read groups until {@code timeIsUp} returns true, and returns the number of groups that remain. When
     * none remains, the next call starts again with the first group.
     */
    int read(LdapSession session, List<LdapUser> users, BooleanSupplier timeIsUp) throws LdapFailure {
        if (timers.nanos() - lastReadNanos > MAX_PAUSE.toNanos()) {
            partial.clear();
            complete = null;
        }
        int remaining = session.readRosterGroups(users, partial, timeIsUp);
        lastReadNanos = timers.nanos();
        if (remaining == 0) {
            complete = partial;
            partial = new HashMap<>();
        }
        return remaining;
    }

    /**
     * Returns the members by group name, as of the latest complete read, or null if there is none. Only the given login
     * names are included.
     */
    @Nullable
    Map<String, Set<String>> members(Set<String> names) {
        if (complete == null) {
            return null;
        }
        Map<String, Set<String>> groups = new TreeMap<>();
        complete.forEach((group, members) -> groups.computeIfAbsent(group.name(), first -> new TreeSet<>())
                .addAll(members.stream().filter(names::contains).toList()));
        return groups;
    }
}
