package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.protocol.jid.BareJid;

final class RosterImportTest {
    private static final BareJid ALICE = BareJid.of("alice@example.com");
    private static final BareJid BOB = BareJid.of("bob@example.com");
    private static final BareJid CAROL = BareJid.of("carol@example.com");

    private final LocalTables tables = new LocalTables();
    private final RosterStore rosters =
            new RosterStore(tables, RosterLimits.DEFAULT, new RosterMeters(new SimpleMeterRegistry()));
    private final RosterImport contacts = new RosterImport(tables);

    private static <T> T done(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void allContactsAreOneChangeAndKeepTheirNames() throws Exception {
        done(rosters.change(
                ALICE,
                null,
                (mine, none) -> RosterUpdate.of(mine.with(mine.contact(BOB).listed("Bob", List.of("team"))), none)));
        long before = rosters.of(ALICE).version();
        assertTrue(done(contacts.both(ALICE, List.of(BOB, CAROL))));
        Roster roster = rosters.of(ALICE).roster();
        assertEquals(
                List.of(BOB, CAROL),
                roster.contacts().stream().map(Contact::jid).toList());
        assertEquals(
                new Contact(BOB, true, "Bob", List.of("team"), SubscriptionState.BOTH, false, null),
                roster.contact(BOB));
        assertEquals(SubscriptionState.BOTH, roster.contact(CAROL).state());
        long after = rosters.of(ALICE).version();
        assertTrue(after > before);
        assertTrue(done(contacts.both(ALICE, List.of(BOB, CAROL))));
        assertEquals(after, rosters.of(ALICE).version(), "a file that is imported again changes nothing");
    }

    /** A contact that is left out is left out in both directions. */
    @Test
    void anAccountOverTheLimitIsLeftOutInBothDirections() throws Exception {
        Map<BareJid, Set<BareJid>> wanted = new LinkedHashMap<>();
        for (int i = 0; i < 1_049; i++) {
            pair(wanted, ALICE, BareJid.of("u" + i + "@example.com"));
        }
        pair(wanted, BOB, CAROL);
        pair(wanted, ALICE, BOB);
        Map<BareJid, String> crowded = contacts.withoutCrowded(wanted);
        assertEquals(Set.of(ALICE), crowded.keySet());
        assertTrue(crowded.get(ALICE).contains("1000 contacts"), crowded::toString);
        assertEquals(Map.of(BOB, Set.of(CAROL), CAROL, Set.of(BOB)), wanted);
    }

    /** Two accounts exceed the limit only together. Leaving out the first makes room for the second. */
    @Test
    void aSkippedAccountLeavesRoomForOthers() {
        Map<BareJid, Set<BareJid>> wanted = new LinkedHashMap<>();
        for (int i = 0; i < 1_000; i++) {
            pair(wanted, ALICE, BareJid.of("a" + i + "@example.com"));
            pair(wanted, BOB, BareJid.of("b" + i + "@example.com"));
        }
        pair(wanted, BOB, CAROL);
        pair(wanted, ALICE, BOB);
        assertEquals(Set.of(BOB), contacts.withoutCrowded(wanted).keySet());
        assertEquals(1_000, wanted.get(ALICE).size());
    }

    private static void pair(Map<BareJid, Set<BareJid>> wanted, BareJid one, BareJid other) {
        wanted.computeIfAbsent(one, none -> new LinkedHashSet<>()).add(other);
        wanted.computeIfAbsent(other, none -> new LinkedHashSet<>()).add(one);
    }

    @Test
    void aRosterThatWouldBeTooBigStaysAsItIs() throws Exception {
        List<BareJid> many = IntStream.rangeClosed(0, RosterLimits.DEFAULT.items())
                .mapToObj(i -> BareJid.of("u" + i + "@example.com"))
                .toList();
        assertFalse(done(contacts.both(ALICE, many)));
        assertTrue(rosters.of(ALICE).roster().contacts().isEmpty());
    }

    @Test
    void requestsFromOtherServersLeaveRoomForThoseOfAccounts() throws Exception {
        RosterStore shared = new RosterStore(
                tables,
                RosterLimits.DEFAULT,
                new RosterMeters(new SimpleMeterRegistry()),
                jid -> !jid.domain().equals("example.com"),
                SharedGroups.NONE);
        List<Integer> accepted = new ArrayList<>();
        for (String domain : List.of("a.one.test", "b.one.test", "two.test", "three.test", "example.com")) {
            int before = shared.of(ALICE).roster().requests();
            for (int i = 0; i < 110; i++) {
                BareJid sender = BareJid.of("user" + i + "@" + domain);
                done(shared.change(
                        ALICE,
                        null,
                        (mine, none) -> RosterUpdate.of(
                                mine.with(mine.contact(sender).with(SubscriptionState.NONE.withIn(true))), none)));
            }
            accepted.add(shared.of(ALICE).roster().requests() - before);
        }
        assertEquals(List.of(100, 0, 50, 0, 50), accepted);
    }
}
