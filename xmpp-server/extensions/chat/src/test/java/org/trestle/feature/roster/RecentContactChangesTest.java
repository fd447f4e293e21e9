package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.ManualTimers;
import org.trestle.xmpp.session.ContactChange;

final class RecentContactChangesTest {
    private static final BareJid ALICE = BareJid.of("alice@trestle.test");
    private static final BareJid BOB = BareJid.of("bob@trestle.test");

    private final ManualTimers timers = new ManualTimers();
    private boolean serving = true;
    private final RecentContactChanges recent = new RecentContactChanges(timers, () -> serving);

    private void add(BareJid account, int count) {
        for (int i = 0; i < count; i++) {
            recent.add(account, new ContactChange(Jid.of("c" + i + "@trestle.test"), true, false));
        }
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            timers.advance(Duration.ofSeconds(1));
        }
    }

    @Test
    void changesExpireOnlyWhileTheNodeServes() {
        add(ALICE, 1);
        serving = false;
        pass(600);
        serving = true;
        pass(60);
        assertEquals(1, recent.of(ALICE).size());
        pass(60);
        assertEquals(List.of(), recent.of(ALICE));
    }

    @Test
    void forgottenChangesAreReported() {
        add(BOB, 1);
        add(ALICE, 50_000);
        assertTrue(recent.isIncomplete(ALICE));
        assertFalse(recent.isIncomplete(BOB));
        for (int i = 0; i < 40; i++) {
            add(BareJid.of("u" + i + "@trestle.test"), 1_000);
        }
        assertEquals(List.of(), recent.of(BOB));
        assertTrue(recent.isIncomplete(BOB));
        pass(60);
        assertFalse(recent.isIncomplete(BOB));
    }
}
