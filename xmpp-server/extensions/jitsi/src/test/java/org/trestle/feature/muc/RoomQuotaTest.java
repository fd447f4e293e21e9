package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.admin;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertRefused;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.feature.jitsi.Conference;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Neither one user nor many users can take the room memory that others need. */
@Tag("slow")
final class RoomQuotaTest extends RoomBudgetFixture {
    /** Opens rooms with presences of falling sizes, each with a new user, until even an empty presence is refused. */
    private List<Peer> fill(Callable<Peer> users, Function<Integer, BareJid> rooms, int... sizes) throws Exception {
        List<Peer> admitted = new ArrayList<>();
        for (int size : sizes) {
            while (true) {
                Peer user = users.call();
                Stanza answer = presence(user, rooms.apply(admitted.size()), size);
                if (answer.isError()) {
                    assertRefused(Condition.RESOURCE_CONSTRAINT, answer);
                    break;
                }
                admitted.add(user);
                assertTrue(admitted.size() < 1_000, "nobody is refused");
            }
        }
        return admitted;
    }

    @Test
    void oneAnonymousSessionCannotGrowBeyondItsLimit() throws Exception {
        stateBudget(100 << 20);
        Peer visitor = anonymous();
        for (int i = 0; i < 50; i++) {
            assertDone(presence(visitor, room("r" + i), 0));
        }
        assertRefused(Condition.RESOURCE_CONSTRAINT, presence(visitor, room("one-more"), 0));
        assertRefused(Condition.RESOURCE_CONSTRAINT, presence(visitor, room("r0"), 60_000));

        assertTrue(used(RoomLimits.ROOMS_ANONYMOUS) <= 320 << 10);
        assertTrue(refusals(RoomLimits.ROOMS_ANONYMOUS) > 0, "the refusal raises the alarm");
        assertDone(presence(anonymous(), room("other"), 60_000));
    }

    @Test
    void manyAnonymousSessionsLeaveAccountsMeetingsAndCallBridgesTheirMemory() throws Exception {
        Peer early = anonymous();
        assertDone(presence(early, room("early"), 0));

        fill(this::anonymous, i -> room("r" + i), 20_000, 2_000, 0);

        assertDone(presence(early, room("early"), 1_500));
        assertDone(groupchat(early, room("early"), "body", 50_000));
        assertDone(presence(account("alice"), room("team"), 60_000));
        meet.meet("standup");
        assertDone(presence(meet.participant(0, "standup"), Conference.room("standup"), 2_000));
        Peer bridge = cluster.node(0).component("cb1");
        bridge.send(
                Presence.of(Presence.Type.AVAILABLE, Jid.of("a@cb1." + TestCluster.DOMAIN), Jid.of(room("b") + "/a")));
        assertDone(bridge.expect());
    }

    @Test
    void accountsCannotTakeWhatMeetingsNeed() throws Exception {
        Peer participant = meet.participant(0, "standup");
        meet.meet("standup", participant);
        AtomicInteger accounts = new AtomicInteger();

        fill(() -> account("user" + accounts.incrementAndGet()), i -> room("r" + i), 50_000, 2_000, 0);
        fill(this::anonymous, i -> room("a" + i), 2_000, 0);

        assertTrue(refusals(RoomLimits.ROOMS_ACCOUNTS) > 0);
        assertDone(presence(participant, Conference.room("standup"), 3_000));
        meet.meet("another", meet.participant(1, "another"));
    }

    @Test
    void theLargestParticipantsAreRemovedSoThatOrdinaryOnesCanJoin() throws Exception {
        BareJid standup = Conference.room("standup");
        Peer ordinary = meet.participant(0, "standup");
        meet.meet("standup", ordinary);
        meet.meet("abuse");
        List<Peer> attackers =
                fill(() -> meet.participant(0, "abuse"), i -> Conference.room("abuse"), 60_000, 5_000, 0);
        assertRefused(Condition.RESOURCE_CONSTRAINT, presence(meet.participant(0, "standup"), standup, 2_000));
        assertDone(presence(ordinary, standup, 2_000));

        advance(Duration.ofSeconds(3));

        assertDone(presence(meet.participant(0, "standup"), standup, 2_000));
        assertDone(groupchat(ordinary, standup, "body", 10));
        List<Integer> sizes = Objects.requireNonNull(directory.describe(Conference.room("abuse"))).occupants().stream()
                .map(each -> each.presence().length)
                .toList();
        long small = sizes.stream().filter(size -> size < 60_000).count();
        assertEquals(
                attackers.size() - 5 + 1,
                small,
                "some of the five large participants are removed; the others and the focus stay");
        assertTrue(sizes.size() - small < 5);
    }

    @Test
    void historyIsDroppedBeforeAnybodyIsRefused() throws Exception {
        Peer quiet = account("quiet");
        presence(quiet, room("quiet"), 0);
        groupchat(quiet, room("quiet"), "body", 100);
        for (int i = 0; i < 10; i++) {
            Peer talker = account("talker" + i);
            presence(talker, room("r" + i), 0);
            for (int message = 0; message < 5; message++) {
                assertDone(groupchat(talker, room("r" + i), "body", 30_000));
            }
        }
        double before = used(RoomLimits.ROOMS_ACCOUNTS);
        assertDone(presence(account("newcomer"), room("r0"), 20_000));

        advance(Duration.ofSeconds(3));

        assertTrue(used(RoomLimits.ROOMS_ACCOUNTS) < before);
        assertEquals(2, tables.rows("room-events", room("quiet") + "/").size(), "the smallest history is kept");
    }

    private static Stanza askPoll(Peer who, int number) throws Exception {
        String poll = "{\"type\":\"polls\",\"command\":\"new-poll\",\"pollId\":\"p" + number + "\",\"question\":\""
                + "q".repeat(3_000) + "\",\"answers\":[{\"name\":\"yes\"}]}";
        Conference.sendToService(
                who,
                "polls",
                Element.of("json-message", Conference.JITMEET).text(poll).build());
        return RoomFixture.last(RoomFixture.upTo(
                who, each -> each.isError() || each.content().xml().contains("p" + number)));
    }

    @Test
    void oneParticipantCannotFillTheDataOfAMeeting() throws Exception {
        Peer greedy = meet.participant(0, "standup");
        Peer modest = meet.participant(1, "standup");
        meet.meet("standup", greedy, modest);
        for (int poll = 10; poll < 30; poll++) {
            assertDone(askPoll(greedy, poll));
        }
        askPoll(greedy, 30);

        assertRefused(Condition.RESOURCE_CONSTRAINT, askPoll(greedy, 31));
        assertDone(askPoll(modest, 32));
    }

    @Test
    void theDataOfMeetingsCountsTowardsTheirPool() throws Exception {
        for (int meeting = 0; refusals(RoomLimits.ROOMS_MEETINGS) == 0; meeting++) {
            assertTrue(meeting < 30, "nothing is refused");
            Peer participant = meet.participant(0, "m" + meeting);
            meet.meet("m" + meeting, participant);
            for (int poll = 10; poll < 30; poll++) {
                askPoll(participant, poll);
            }
        }

        meet.meet("standup", meet.participant(0, "standup"));
    }

    @Test
    void largeEventsAreNotStored() throws Exception {
        Peer visitor = anonymous();
        presence(visitor, room("r"), 0);
        long before = tables.use(StateBudgets.STATE_ROOMS).bytes();

        assertDone(groupchat(visitor, room("r"), "body", 200_000));
        assertDone(groupchat(visitor, room("r"), "thread", 200_000));
        assertRefused(Condition.RESOURCE_CONSTRAINT, groupchat(visitor, room("r"), "subject", 200_000));

        assertTrue(tables.use(StateBudgets.STATE_ROOMS).bytes() <= before);
    }

    @Test
    void anonymousUsersAndGuestsStoreNothingThatOutlivesTheirSession() throws Exception {
        for (Peer visitor : List.of(anonymous(), guest("guest1"))) {
            BareJid room = room("mine");
            presence(visitor, room, 0);

            assertDone(makePersistent(visitor, room));
            assertRefused(Condition.NOT_ALLOWED, set(visitor, room, "<vCard xmlns='vcard-temp'><FN>x</FN></vCard>"));
            assertRefused(
                    Condition.NOT_ALLOWED,
                    set(
                            visitor,
                            room,
                            "<query xmlns='jabber:iq:register'><x xmlns='jabber:x:data' type='submit'>"
                                    + "<field var='muc#register_roomnick'><value>me</value></field></x></query>"));
            visitor.closeStream();
            advance(Duration.ofSeconds(1));

            assertEquals(0, rows());
        }
    }

    @Test
    void anAnonymousAdministratorCannotFillTheAffiliationsOfARoom() throws Exception {
        Peer alice = account("alice");
        Peer visitor = anonymous();
        presence(alice, room("team"), 0);
        assertDone(set(alice, room("team"), admin("<item affiliation='admin' jid='" + visitor.jid.bare() + "'/>")));
        StringBuilder items = new StringBuilder();
        for (int i = 0; i < 150; i++) {
            items.append("<item affiliation='outcast' jid='u" + i + "@elsewhere.test'/>");
        }

        assertRefused(Condition.RESOURCE_CONSTRAINT, set(visitor, room("team"), admin(items.toString())));
        assertDone(set(alice, room("team"), admin(items.toString())));
    }

    @Test
    void anAccountHasALimitedNumberOfPersistentRoomsWhoeverOwnsThem() throws Exception {
        await(ClusterWideSetting.PERSISTENT_ROOMS.set(tables, 1));
        Peer alice = account("alice");
        Peer bob = account("bob");
        presence(alice, room("first"), 0);
        presence(alice, room("second"), 0);
        presence(bob, room("bobs"), 0);
        assertDone(makePersistent(alice, room("first")));
        assertDone(set(
                alice,
                room("first"),
                admin("<item affiliation='owner' jid='" + bob.jid.bare() + "'/><item affiliation='none' jid='"
                        + alice.jid.bare() + "'/>")));

        assertRefused(Condition.RESOURCE_CONSTRAINT, makePersistent(alice, room("second")));
        assertDone(makePersistent(bob, room("bobs")));
    }

    @Test
    void theLimitOnOccupantsAppliesToExistingRoomsAndKeepsPlacesForAccounts() throws Exception {
        Peer owner = account("owner");
        presence(owner, room("team"), 0);
        assertEquals(
                1_000, Objects.requireNonNull(directory.describe(room("team"))).maxOccupants());
        await(ClusterWideSetting.ROOM_OCCUPANTS.set(tables, 10));
        for (int i = 0; i < 8; i++) {
            assertDone(presence(anonymous(), room("team"), 0));
        }

        assertRefused(Condition.SERVICE_UNAVAILABLE, presence(anonymous(), room("team"), 0));
        assertDone(presence(account("alice"), room("team"), 0));
        assertRefused(Condition.SERVICE_UNAVAILABLE, presence(account("bob"), room("team"), 0));
        assertRefused(
                Condition.SERVICE_UNAVAILABLE, presence(cluster.node(0).client("alice", "phone"), room("team"), 0));
        assertDone(presence(cluster.node(0).client("owner", "phone"), room("team"), 0));
    }

    @Test
    void theFocusDoesNotCountTowardsTheOccupantLimit() throws Exception {
        await(ClusterWideSetting.ROOM_OCCUPANTS.set(tables, 2));
        meet.meet("standup", meet.participant(0, "standup"), meet.participant(1, "standup"));

        assertRefused(
                Condition.SERVICE_UNAVAILABLE, presence(meet.participant(0, "standup"), Conference.room("standup"), 0));
        assertDone(presence(meet.serviceAccount(0, "jibri"), Conference.room("standup"), 0));
    }

    @Test
    void aBurstOfLeavingDoesNotEndTheSession() throws Exception {
        Peer visitor = anonymous();
        presence(visitor, room("r"), 0);
        Presence goodbye = Presence.of(
                Presence.Type.UNAVAILABLE,
                null,
                Jid.of(room("r") + "/" + Conference.nick(visitor)),
                Element.of("status", "jabber:client").text("s".repeat(60_000)).build());

        // Each is charged twice its size, so the burst takes about three quarters of the budget.
        visitor.endpoint().loop().execute(() -> {
            for (long sent = 0; sent < RoomLimits.ROOM_REQUESTS.heapBytes() * 3 / 8; sent += 60_000) {
                visitor.send(goodbye);
            }
        });
        // The queued stanzas are handled one per loop task, which can take longer than one call of settle().
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        do {
            cluster.settle();
        } while (used(RoomLimits.ROOM_REQUESTS) > 0 && System.nanoTime() - deadline < 0);

        assertFalse(visitor.isEnded());
        assertDone(presence(visitor, room("next"), 0));
    }

    @Test
    void messagesThatAwaitACommitAreLimited() throws Exception {
        Peer visitor = anonymous();
        Peer bystander = anonymous();
        presence(visitor, room("r"), 0);
        presence(bystander, room("other"), 0);
        assertDone(groupchat(visitor, room("r"), "body", 10)); // Unlocks the room.
        cluster.settle();
        Message large = Message.of(
                Message.Type.GROUPCHAT,
                null,
                room("r"),
                Element.of("x", "urn:test").text("s".repeat(8_000)).build()); // Too small for the rate limit.
        long limit = 1 << 20;
        EventLoop loop = visitor.endpoint().loop();
        CompletableFuture<Double> peak = new CompletableFuture<>();

        // All stanzas arrive in one turn of the loop, before the first of them is committed.
        loop.execute(() -> {
            for (long sent = 0; sent < limit; sent += 8_000) {
                visitor.send(large);
            }
            loop.execute(() -> {
                peak.complete(used(RoomLimits.ROOM_REQUESTS));
                visitor.endpoint().close(null);
            });
        });

        assertTrue(await(peak) > 0 && await(peak) <= limit / 2.0);
        assertFalse(visitor.reading());
        assertEquals(0, refusals(RoomLimits.ROOM_REQUESTS));
        assertDone(groupchat(bystander, room("other"), "body", 10));
    }

    @Test
    void aSenderIsNotReadWhileItsChangesWaitForEachOther() throws Exception {
        Peer visitor = anonymous();
        presence(visitor, room("r"), 0);
        Presence large = Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(room("r") + "/" + Conference.nick(visitor)),
                Element.of("status", "jabber:client").text("s".repeat(60_000)).build());

        visitor.loop.execute(() -> {
            for (int i = 0; i < 10; i++) {
                visitor.send(large);
            }
        });

        assertFalse(visitor.reading());
        assertTrue(visitor.reading());
    }
}
