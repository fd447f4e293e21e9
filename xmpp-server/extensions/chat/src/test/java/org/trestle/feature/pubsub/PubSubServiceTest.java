package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.pubsub.PubSubClient.form;
import static org.trestle.feature.pubsub.PubSubClient.itemsOf;
import static org.trestle.feature.pubsub.PubSubClient.owner;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.feature.pubsub.PubSubClient.pubsub;
import static org.trestle.protocol.stanza.Iq.Type.GET;
import static org.trestle.protocol.stanza.Iq.Type.SET;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.feature.cleanup.CleanupFixture;
import org.trestle.feature.cleanup.TombstoneCleanupTask;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.TestCluster;

/** Tests the publish-subscribe service (XEP-0060). */
final class PubSubServiceTest extends PubSubFixture {
    private static String subscribe(Jid jid) {
        return pubsub("<subscribe node='news' jid='" + jid + "'/>");
    }

    private static String affiliate(Jid jid, String affiliation) {
        return owner("<affiliations node='news'><affiliation jid='" + jid + "' affiliation='" + affiliation
                + "'/></affiliations>");
    }

    @Test
    void servesANodeThroughItsLifeCycle() throws Exception {
        String items = "<query xmlns='" + PubSubClient.ITEMS + "'/>";
        assertContains("jid='" + SERVICE + "'", bob.get(TestCluster.DOMAIN, items));
        assertContains(
                "category='pubsub' type='service'", bob.get(SERVICE, "<query xmlns='" + PubSubClient.INFO + "'/>"));
        alice.set(
                SERVICE,
                pubsub("<create node='news'/><configure>" + form("title", "News", "notify_config", "1")
                        + "</configure>"));
        assertEquals("conflict", bob.refused(SET, SERVICE, pubsub("<create node='news'/>")));
        assertContains("node='news'", bob.get(SERVICE, items));
        assertContains(
                "<value>News</value>", bob.get(SERVICE, "<query xmlns='" + PubSubClient.INFO + "' node='news'/>"));
        assertEquals("item-not-found", alice.refused(GET, ALICE, itemsOf("news")));

        alice.set(SERVICE, publication("news", "1", VALUE));
        assertEquals("bad-request invalid-jid", bob.refused(SET, SERVICE, subscribe(ALICE)));
        assertContains("subscription='subscribed'", bob.set(SERVICE, subscribe(bob.jid)));
        assertEquals(published("news", "1"), bob.event());
        assertContains("node='news' jid='" + bob.jid, bob.get(SERVICE, pubsub("<subscriptions/>")));
        assertContains("node='news' affiliation='owner'", alice.get(SERVICE, pubsub("<affiliations/>")));

        assertContains(
                "<item id='", alice.set(SERVICE, pubsub("<publish node='news'><item>" + VALUE + "</item></publish>")));
        assertContains(VALUE, bob.event());
        alice.set(SERVICE, owner("<configure node='news'>" + form("deliver_payloads", "0") + "</configure>"));
        assertEquals("<configuration node='news'/>", bob.event());
        alice.set(SERVICE, publication("news", "3", VALUE));
        assertEquals("<items node='news'><item id='3'/></items>", bob.event());
        alice.set(SERVICE, owner("<purge node='news'/>"));
        assertEquals("<purge node='news'/>", bob.event());
        assertEquals(List.of(), bob.ids(SERVICE, "news"));

        String unsubscribe = pubsub("<unsubscribe node='news' jid='" + bob.jid + "'/>");
        bob.set(SERVICE, unsubscribe);
        assertEquals("unexpected-request not-subscribed", bob.refused(SET, SERVICE, unsubscribe));
        assertEquals("forbidden", bob.refused(SET, SERVICE, owner("<delete node='news'/>")));
        alice.set(SERVICE, owner("<delete node='news'/>"));
        bob.assertNoEvent(cluster);
        bob.set(SERVICE, pubsub("<create node='news'/>"));
    }

    @Test
    void affiliationsDecideWhoPublishesAndRetracts() throws Exception {
        alice.set(SERVICE, publication("news", "1", VALUE));
        assertEquals("forbidden", bob.refused(SET, SERVICE, publication("news", "2", VALUE)));
        alice.set(SERVICE, affiliate(BOB, "publish-only"));
        bob.set(SERVICE, publication("news", "2", VALUE));
        assertEquals("forbidden", bob.refused(GET, SERVICE, itemsOf("news")));
        assertEquals("forbidden", bob.refused(SET, SERVICE, pubsub("<retract node='news'><item id='1'/></retract>")));
        assertEquals("forbidden", bob.refused(SET, SERVICE, publication("news", "1", VALUE)));
        bob.set(SERVICE, pubsub("<retract node='news'><item id='2'/></retract>"));

        alice.set(SERVICE, affiliate(BOB, "owner"));
        assertEquals("not-acceptable", bob.refused(SET, SERVICE, affiliate(ALICE, "none")));
        bob.set(SERVICE, subscribe(bob.jid));
        bob.event();
        alice.set(SERVICE, affiliate(BOB, "outcast"));
        assertContains("subscription='none'", bob.event());
        assertEquals("forbidden", bob.refused(SET, SERVICE, subscribe(bob.jid)));
    }

    @Test
    void limitsSubscriptionsAndFanOut() throws Exception {
        alice.set(SERVICE, pubsub("<create node='news'/>"));
        bob.set(SERVICE, subscribe(bob.jid));
        for (int i = 1; i < PubSubLimits.MAX_SUBSCRIPTIONS_PER_USER; i++) {
            bob.set(SERVICE, subscribe(BOB.withResource("r" + i)));
        }
        assertEquals("policy-violation too-many-subscriptions", bob.refused(SET, SERVICE, subscribe(BOB)));

        String others = IntStream.range(PubSubLimits.MAX_SUBSCRIPTIONS_PER_USER, PubSubLimits.MAX_SUBSCRIPTIONS)
                .mapToObj(i -> "<subscription jid='u" + i + "@trestle.test' subscription='subscribed'/>")
                .collect(Collectors.joining());
        alice.set(SERVICE, owner("<subscriptions node='news'>" + others + "</subscriptions>"));
        assertEquals("policy-violation too-many-subscriptions", alice.refused(SET, SERVICE, subscribe(ALICE)));
        alice.set(SERVICE, publication("news", "large", "<v xmlns='urn:test'>" + "x".repeat(20_000) + "</v>"));
        assertEquals("<items node='news'><item id='large'/></items>", bob.event());
    }

    @Test
    void onlyLocalAccountsCreateNodes() throws Exception {
        PubSubClient remote = new PubSubClient(cluster.node(1).component("cb1"), Jid.of("romeo@cb1.trestle.test/home"));
        assertEquals("forbidden", remote.refused(SET, SERVICE, pubsub("<create node='news'/>")));
        assertEquals("item-not-found", remote.refused(SET, SERVICE, publication("news", "1", VALUE)));
        alice.set(SERVICE, publication("news", "1", VALUE));
        remote.set(SERVICE, subscribe(remote.jid.bare()));
        assertEquals(published("news", "1"), remote.event());
    }

    @Test
    void aDeletedAccountLeavesNeitherDataNorGrants() throws Exception {
        TestCluster.Node node = cluster.node(0);
        await(node.accounts.add(BOB.toString(), "a long password", false));
        alice.set(SERVICE, publication("news", "1", VALUE, "access_model", "whitelist"));
        alice.set(SERVICE, affiliate(BOB, "member"));
        bob.set(SERVICE, subscribe(BOB));
        bob.set(SERVICE, pubsub("<create node='blog'/>"));
        bob.set(publication("n", "1", VALUE, "access_model", "open"));
        bob.set("<vCard xmlns='vcard-temp'><FN>Bob</FN></vCard>");

        await(node.accounts.del(BOB.toString()));
        try (TombstoneCleanupTask cleanup = CleanupFixture.start(cluster, node)) {
            await(cleanup.names().prepare(List.of(BOB.toString())));
        }

        assertFalse(alice.get(SERVICE, owner("<affiliations node='news'/>")).contains("bob"));
        assertFalse(alice.get(SERVICE, owner("<subscriptions node='news'/>")).contains("bob"));
        assertEquals("item-not-found", alice.refused(GET, BOB, itemsOf("n")));
        assertEquals("service-unavailable", alice.refused(GET, BOB, "<vCard xmlns='vcard-temp'/>"));
        alice.set(SERVICE, pubsub("<create node='blog'/>"));
    }

    private void deleteAccount(BareJid account) throws Exception {
        TestCluster.Node node = cluster.node(0);
        await(node.accounts.del(account.toString()));
        try (TombstoneCleanupTask first = CleanupFixture.start(cluster, node);
                TombstoneCleanupTask second = CleanupFixture.start(cluster, cluster.node(1))) {
            CompletionStage<Void> concurrent = second.names().prepare(List.of(account.toString()));
            await(first.names().prepare(List.of(account.toString())));
            await(concurrent);
        }
    }

    @Test
    void aNodeWithASecondOwnerOutlivesItsCreator() throws Exception {
        await(cluster.node(0).accounts.add(ALICE.toString(), "a password that is good", false));
        alice.set(SERVICE, publication("news", "1", VALUE, "access_model", "whitelist"));
        alice.set(SERVICE, affiliate(BOB, "owner"));
        alice.set(SERVICE, subscribe(ALICE));
        for (String id : List.of("2", "3", "4")) {
            bob.set(SERVICE, publication("news", id, "<v xmlns='urn:test'>" + "x".repeat(200 << 10) + "</v>"));
        }

        deleteAccount(ALICE);

        for (String id : List.of("1", "2", "3", "4")) {
            assertContains(
                    "<item id='" + id, bob.get(SERVICE, pubsub("<items node='news'><item id='" + id + "'/></items>")));
        }
        assertContains("node='news'", bob.get(SERVICE, pubsub("<affiliations/>")));
        assertEquals(1, bob.get(SERVICE, owner("<affiliations node='news'/>")).split("jid=", -1).length - 1);
        assertFalse(bob.get(SERVICE, owner("<subscriptions node='news'/>")).contains("alice"));
        assertEquals("not-allowed closed-node", client(0, "alice", "new").refused(GET, SERVICE, itemsOf("news")));
        bob.set(SERVICE, publication("news", "5", VALUE));
        bob.set(SERVICE, owner("<delete node='news'/>"));
        bob.set(SERVICE, pubsub("<create node='news'/>"));
    }

    @Test
    void aNodeWithTheItemsOfOthersOutlivesItsCreatorWithoutANewOwner() throws Exception {
        await(cluster.node(0).accounts.add(ALICE.toString(), "a password that is good", false));
        alice.set(SERVICE, publication("board", "1", VALUE, "publish_model", "open"));
        bob.set(SERVICE, publication("board", "2", VALUE));

        deleteAccount(ALICE);

        assertEquals(List.of("1", "2"), bob.ids(SERVICE, "board"));
        assertEquals("forbidden", bob.refused(GET, SERVICE, owner("<affiliations node='board'/>")));
    }

    @Test
    void anOperatorListsAndDeletesNodes() throws Exception {
        PubSubAdministration operator = new StoreBackedPubSubAdministration(
                cluster.node(1), cluster.node(1).store, cluster.timers, cluster.loop());
        alice.set(SERVICE, pubsub("<create node='empty'/>"));
        bob.set(SERVICE, publication("news", "1", VALUE, "access_model", "whitelist"));
        bob.set(publication("personal", "1", VALUE));
        assertEquals(
                List.of("news bob@trestle.test 1", "empty alice@trestle.test 0"),
                await(operator.nodes(Jid.of(SERVICE))).stream()
                        .map(node -> node.name() + " " + node.creator() + " " + node.items())
                        .toList());
        assertEquals(1, await(operator.nodes(BOB)).size());

        assertTrue(await(operator.delete(Jid.of(SERVICE), "news", true)).isPresent());
        assertEquals(List.of("1"), bob.ids(SERVICE, "news"));
        assertTrue(await(operator.delete(Jid.of(SERVICE), "news", false)).isPresent());
        assertEquals("item-not-found", bob.refused(GET, SERVICE, itemsOf("news")));
        assertTrue(await(operator.delete(BOB, "news", false)).isEmpty());
    }
}
