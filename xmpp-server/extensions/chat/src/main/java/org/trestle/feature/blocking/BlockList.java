package org.trestle.feature.blocking;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;

/**
 * The JIDs that an account blocks, stored as one replicated row with one JID per line.
 *
 * @param jids in the order in which they were blocked
 * @param hasDomains whether any of them is a domain, which lets most checks skip the domain lookup
 * @param version the version of the row, or {@link Change#ABSENT} if there is none
 */
record BlockList(Set<Jid> jids, boolean hasDomains, long version) {
    /** The maximum number of JIDs that one account may block. */
    static final int MAX_JIDS = 1_000;

    /** The maximum size of a list in bytes, because JIDs can be long. */
    static final int MAX_BYTES = 128 * 1024;

    static final BlockList EMPTY = new BlockList(Set.of(), false, Change.ABSENT);

    static BlockList of(Set<Jid> jids, long version) {
        return new BlockList(jids, jids.stream().anyMatch(DomainJid.class::isInstance), version);
    }

    static BlockList of(@Nullable Row row) {
        if (row == null) {
            return EMPTY;
        }
        Set<Jid> jids = new LinkedHashSet<>();
        for (String line : new String(row.value(), StandardCharsets.UTF_8).split("\n")) {
            Jid jid = Jid.parse(line);
            if (jid != null) {
                jids.add(jid);
            }
        }
        return of(jids, row.version());
    }

    byte[] encode() {
        return jids.stream()
                .map(Jid::toString)
                .collect(Collectors.joining("\n"))
                .getBytes(StandardCharsets.UTF_8);
    }

    boolean isEmpty() {
        return jids.isEmpty();
    }

    boolean fits() {
        return jids.size() <= MAX_JIDS && encode().length <= MAX_BYTES;
    }

    BlockList with(Set<Jid> more) {
        Set<Jid> all = new LinkedHashSet<>(jids);
        all.addAll(more);
        return of(all, version);
    }

    /** Returns the list without the given JIDs. An empty set removes all JIDs. */
    BlockList without(Set<Jid> less) {
        if (less.isEmpty()) {
            return of(Set.of(), version);
        }
        return of(minus(less), version);
    }

    Set<Jid> minus(Set<Jid> less) {
        Set<Jid> rest = new LinkedHashSet<>(jids);
        rest.removeAll(less);
        return rest;
    }

    /** Matches the full JID, its bare JID or its domain (XEP-0191 5). */
    boolean blocks(Jid jid) {
        return jids.contains(jid)
                || (jid.resource() != null && jids.contains(jid.bare()))
                || (hasDomains && blocksDomain(jid));
    }

    private boolean blocksDomain(Jid jid) {
        Jid domain = jid instanceof DomainJid itself ? itself.bare() : Jid.parse(jid.domain());
        return domain != null && jids.contains(domain);
    }
}
