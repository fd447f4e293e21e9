package org.trestle.feature.roster;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.session.ContactChange;

/**
 * The recent changes of the rosters whose accounts have sessions. A session that moves may have missed them, and its current
 * roster does not show what has been removed. Thread-safe.
 */
final class RecentContactChanges {
    /** A change is kept for at least this long while the node serves. A standby adopts a session much sooner. */
    private static final int GENERATION_SECONDS = 60;

    /** A generation ends early at this size. */
    private static final int MAX_GENERATION_BYTES = 4 << 20;

    private static final int MAX_CHANGES_PER_ACCOUNT = 2_000;
    private static final int CHANGE_BYTES = 200;

    private static final class Generation {
        final Map<BareJid, Set<ContactChange>> stored = new HashMap<>();

        /** The accounts that have left each group, by the group as it was before. */
        final Map<SharedGroup, Set<BareJid>> leavers = new LinkedHashMap<>();

        boolean haveGroupsChanged;
        long bytes;
        int seconds;
    }

    private final Timers timers;
    private final BooleanSupplier serving;
    private final Object lock = new Object();
    private Generation current = new Generation();
    private Generation previous = new Generation();

    /** For this many more seconds, changes are missing because a generation has ended early. */
    private int incompleteSeconds;

    private boolean isTicking;
    private volatile boolean closed;

    RecentContactChanges(Timers timers, BooleanSupplier serving) {
        this.timers = timers;
        this.serving = serving;
    }

    void add(BareJid account, ContactChange change) {
        synchronized (lock) {
            Set<ContactChange> changes = current.stored.computeIfAbsent(account, first -> new LinkedHashSet<>());
            if (changes.size() < MAX_CHANGES_PER_ACCOUNT && changes.add(change)) {
                grow(CHANGE_BYTES + 3L * change.contact().toString().length());
            }
        }
    }

    void groupsChanged(BareJid account, List<SharedGroup> before, List<SharedGroup> after) {
        synchronized (lock) {
            current.haveGroupsChanged = true;
            long bytes = 0;
            for (SharedGroup group : before) {
                if (after.stream().noneMatch(each -> each.name().equals(group.name()))) {
                    Set<BareJid> leavers = current.leavers.computeIfAbsent(group, first -> new LinkedHashSet<>());
                    bytes += CHANGE_BYTES
                            + (leavers.isEmpty()
                                    ? (long) Integer.BYTES * group.members().size()
                                    : 0);
                    leavers.add(account);
                }
            }
            grow(bytes);
        }
    }

    boolean haveGroupsChanged() {
        synchronized (lock) {
            return current.haveGroupsChanged || previous.haveGroupsChanged;
        }
    }

    /** Returns whether {@link #of} may lack changes because of the limits. */
    boolean isIncomplete(BareJid account) {
        synchronized (lock) {
            return incompleteSeconds > 0
                    || Stream.of(previous, current)
                            .anyMatch(each ->
                                    each.stored.getOrDefault(account, Set.of()).size() >= MAX_CHANGES_PER_ACCOUNT);
        }
    }

    List<ContactChange> of(BareJid account) {
        Set<ContactChange> all = new LinkedHashSet<>();
        synchronized (lock) {
            for (Generation generation : List.of(previous, current)) {
                all.addAll(generation.stored.getOrDefault(account, Set.of()));
                generation.leavers.forEach((group, leavers) -> lostContacts(account, group, leavers)
                        .forEach(contact -> all.add(new ContactChange(contact, true, true))));
            }
        }
        return List.copyOf(all);
    }

    private static Stream<BareJid> lostContacts(BareJid account, SharedGroup group, Set<BareJid> leavers) {
        if (leavers.contains(account)) {
            return group.members().stream().map(SharedGroup.Member::jid).filter(member -> !member.equals(account));
        }
        return group.member(account) == null ? Stream.empty() : leavers.stream();
    }

    private void grow(long bytes) {
        current.bytes += bytes;
        if (current.bytes > MAX_GENERATION_BYTES) {
            incompleteSeconds = previous.bytes > 0 ? GENERATION_SECONDS : incompleteSeconds;
            nextGeneration();
        }
        if (!isTicking) {
            isTicking = true;
            timers.after(Duration.ofSeconds(1), this::tick);
        }
    }

    private void nextGeneration() {
        previous = current;
        current = new Generation();
    }

    private void tick() {
        boolean counts = serving.getAsBoolean();
        synchronized (lock) {
            if (counts && incompleteSeconds > 0) {
                incompleteSeconds--;
            }
            if (counts && ++current.seconds >= GENERATION_SECONDS) {
                nextGeneration();
            }
            isTicking = !closed && (current.bytes + previous.bytes > 0 || haveGroupsChanged());
            if (isTicking) {
                timers.after(Duration.ofSeconds(1), this::tick);
            }
        }
    }

    void close() {
        closed = true;
    }
}
