package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;

final class RosterCacheTest {
    @Test
    void largeRostersEvictTheOldestOnes() {
        RosterCache cache = new RosterCache(1_000_000);
        RosterStore.VersionedRoster roster = new RosterStore.VersionedRoster(1, Roster.EMPTY);
        for (int i = 0; i < 10; i++) {
            cache.put(BareJid.of("user" + i + "@trestle.test"), roster, 60_000);
        }
        assertNull(cache.get(BareJid.of("user6@trestle.test")));
        assertSame(roster, cache.get(BareJid.of("user7@trestle.test")));
        assertSame(roster, cache.get(BareJid.of("user9@trestle.test")));
    }
}
