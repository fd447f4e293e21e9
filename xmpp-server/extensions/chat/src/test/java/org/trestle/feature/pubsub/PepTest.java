package org.trestle.feature.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.pubsub.PubSubClient.form;
import static org.trestle.feature.pubsub.PubSubClient.itemsOf;
import static org.trestle.feature.pubsub.PubSubClient.owner;
import static org.trestle.feature.pubsub.PubSubClient.publication;
import static org.trestle.feature.pubsub.PubSubClient.pubsub;
import static org.trestle.protocol.stanza.Iq.Type.GET;
import static org.trestle.protocol.stanza.Iq.Type.SET;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.store.NodeRepository;
import org.trestle.feature.pubsub.store.PubSubStore;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;

/** Tests the storage and the access rules of PEP nodes (XEP-0163, XEP-0222, XEP-0223). */
@Tag("slow")
@Tag("selection")
final class PepTest extends PubSubFixture {
    @Test
    void announcesWhatClientsLookFor() throws Exception {
        String query = "<query xmlns='" + PubSubClient.INFO + "'/>";
        String info = alice.get(ALICE, query);
        assertContains("category='pubsub' type='pep'", info);
        for (String feature :
                ("pubsub#publish-options pubsub#filtered-notifications pubsub#publish pubsub#subscribe pubsub#create-nodes"
                                + " pubsub#delete-items pubsub#delete-nodes pubsub#persistent-items pubsub#retrieve-items pubsub#auto-create"
                                + " pubsub#config-node-max pubsub#item-ids pubsub#multi-items bookmarks:1#compat bookmarks:1#compat-pep"
                                + " bookmarks-conversion:0 pep-vcard-conversion:0")
                        .split(" ", -1)) {
            assertContains(feature + "'", info);
        }
    }

    @Test
    void publishOptionsConfigureANewNodeAndArePreconditionsOfAnExistingOne() throws Exception {
        alice.set(publication("n", "1", VALUE, "persist_items", "true", "max_items", "max", "notify_retract", "true"));
        alice.set(publication("n", "2", VALUE, "persist_items", "1", "max_items", "9999"));
        assertEquals(
                "conflict precondition-not-met",
                alice.refused(SET, ALICE, publication("n", "3", VALUE, "access_model", "open")));
        assertEquals("not-authorized presence-subscription-required", bob.refused(GET, ALICE, itemsOf("n")));

        // Dino submits the complete form with one value changed.
        String form = alice.get(ALICE, owner("<configure node='n'/>"));
        alice.set(form.replace("type='form'", "type='submit'")
                .replaceFirst("<value>presence</value>", "<value>open</value>"));
        alice.set(publication("n", "3", VALUE, "access_model", "open", "max_items", "max"));
        alice.peer.closeStream();
        assertEquals(List.of("1", "2", "3"), bob.ids(ALICE, "n"));
        assertContains("type='leaf'", bob.get(ALICE, "<query xmlns='" + PubSubClient.INFO + "' node='n'/>"));
    }

    @Test
    void theLanguageOfANodeIsAListThatAcceptsAnyLanguage() throws Exception {
        alice.set(publication("n", "1", VALUE, "language", "gsw-CH"));
        String field = alice.get(ALICE, owner("<configure node='n'/>"))
                .replaceFirst("(?s).*(<field[^>]*pubsub#language.*?</field>).*", "$1");
        assertContains("type='list-single'", field);
        assertContains("<option label='gsw-CH'><value>gsw-CH</value>", field);
    }

    @Test
    void aRefusedPublicationCreatesNoNode() throws Exception {
        assertEquals(
                "conflict precondition-not-met",
                alice.refused(SET, ALICE, publication("n", "1", VALUE, "unknown", "1")));
        assertEquals("not-acceptable", alice.refused(SET, ALICE, publication("n", "1", VALUE, "max_items", "-1")));
        assertEquals(
                "not-acceptable unsupported-access-model",
                alice.refused(SET, ALICE, publication("n", "1", VALUE, "access_model", "authorize")));
        assertEquals(
                "not-acceptable payload-too-big",
                alice.refused(SET, ALICE, publication("n", "1", VALUE, "max_payload_size", "5")));
        assertEquals("bad-request invalid-payload", alice.refused(SET, ALICE, publication("n", "1", VALUE + VALUE)));
        assertEquals("bad-request payload-required", alice.refused(SET, ALICE, publication("n", "1", "")));
        assertEquals("not-acceptable", alice.refused(SET, ALICE, publication("n", "i".repeat(513), VALUE)));
        assertEquals("not-acceptable", alice.refused(SET, ALICE, publication("n".repeat(257), "1", VALUE)));
        assertEquals("bad-request", alice.refused(SET, ALICE, pubsub("")));
        assertEquals("item-not-found", bob.refused(SET, ALICE, publication("n", "1", VALUE)));
        assertEquals("forbidden", bob.refused(SET, ALICE, pubsub("<create node='n'/>")));
        assertEquals("item-not-found", alice.refused(GET, ALICE, itemsOf("n")));
    }

    @Test
    void keepsItemsInOrderAndEvictsTheOldest() throws Exception {
        for (String id : List.of("c", "a", "b", "c", "d")) {
            alice.set(publication("n", id, VALUE, "max_items", "3"));
        }
        assertEquals(List.of("b", "c", "d"), alice.ids(ALICE, "n"));
        assertEquals(pubsub(published("n", "d")), alice.get(ALICE, pubsub("<items node='n' max_items='1'/>")));
        assertEquals(
                pubsub(published("n", "b")),
                alice.get(ALICE, pubsub("<items node='n'><item id='b'/><item id='a'/></items>")));
        alice.set(pubsub("<retract node='n'><item id='c'/></retract>"));
        assertEquals("item-not-found", alice.refused(SET, ALICE, pubsub("<retract node='n'><item id='c'/></retract>")));
        alice.set(owner("<configure node='n'>" + form("max_items", "1", "item_expire", "60") + "</configure>"));
        assertEquals(List.of("d"), alice.ids(ALICE, "n"));
        cluster.timers.advance(Duration.ofSeconds(61));
        assertEquals(List.of(), alice.ids(ALICE, "n"));
    }

    @Test
    void concurrentPublicationsOnTwoNodesLoseNothing() throws Exception {
        PubSubClient phone = client(1, "alice", "phone");
        List<String> fromDesk = new ArrayList<>();
        List<String> fromPhone = new ArrayList<>();
        for (int i = 0; i < 15; i++) {
            fromDesk.add(alice.send(SET, ALICE, publication(PubSubNamespaces.READ_MARKERS, "desk" + i, VALUE)));
            fromPhone.add(phone.send(SET, ALICE, publication(PubSubNamespaces.READ_MARKERS, "phone" + i, VALUE)));
        }
        for (int i = 0; i < 15; i++) {
            PubSubClient.content(alice.response(fromDesk.get(i)));
            PubSubClient.content(phone.response(fromPhone.get(i)));
        }
        assertEquals(30, phone.ids(ALICE, PubSubNamespaces.READ_MARKERS).size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadThatOverlapsARepublicationReturnsTheItem(boolean versionLags) throws Exception {
        alice.set(publication("devices", "current", VALUE));
        Store real = cluster.node(1).store;
        long oldVersion =
                await(real.read(KeyValueQuery.key(ALICE.toString(), ""))).version();
        CompletableFuture<Void> listed = new CompletableFuture<>();
        CompletableFuture<Void> republished = new CompletableFuture<>();
        // The store pauses after it has listed the items. It can also report the old version with the new records.
        Store pausing = (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, arguments) -> {
                    if (method.isDefault()) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    KeyValueQuery query = (KeyValueQuery) arguments[0];
                    return real.read(query).thenCompose(page -> {
                        KeyValueQueryResult reported = new KeyValueQueryResult(
                                page.owner(),
                                versionLags ? oldVersion : page.version(),
                                page.ownerBytes(),
                                page.records(),
                                page.complete());
                        return !query.values() && listed.complete(null)
                                ? republished.thenApply(done -> reported)
                                : CompletableFuture.completedFuture(reported);
                    });
                });
        var read = new PubSubStore(cluster.node(1), pausing, cluster.timers)
                .run(ALICE, null, cluster.loop(), transaction -> {
                    NodeRepository nodes = NodeRepository.personal(transaction);
                    return nodes.items(nodes.keys(nodes.require("devices")));
                });
        await(listed);
        alice.set(publication("devices", "current", VALUE));
        republished.complete(null);
        assertEquals(1, await(read).result().size());
    }

    @Test
    void enforcesEachAccessModel() throws Exception {
        bob.subscribeTo(alice);
        alice.set(publication("contacts", "1", VALUE));
        alice.set(publication("private", "1", VALUE, "access_model", "whitelist"));
        alice.set(publication("family", "1", VALUE, "access_model", "roster", "roster_groups_allowed", "Family"));
        assertEquals(List.of("1"), bob.ids(ALICE, "contacts"));
        assertEquals("not-allowed closed-node", bob.refused(GET, ALICE, itemsOf("private")));
        assertEquals("not-authorized not-in-roster-group", bob.refused(GET, ALICE, itemsOf("family")));
        assertEquals("forbidden", bob.refused(SET, ALICE, publication("contacts", "2", VALUE)));
        assertEquals("forbidden", bob.refused(GET, ALICE, owner("<configure node='contacts'/>")));
        assertEquals(
                "<query xmlns='" + PubSubClient.ITEMS + "'><item jid='alice@trestle.test' node='contacts'/></query>",
                bob.get(ALICE, "<query xmlns='" + PubSubClient.ITEMS + "'/>"));

        alice.set("<query xmlns='jabber:iq:roster'><item jid='bob@trestle.test'><group>Family</group></item></query>");
        alice.set(
                owner(
                        "<affiliations node='private'><affiliation jid='bob@trestle.test' affiliation='member'/></affiliations>"));
        alice.set(
                owner(
                        "<affiliations node='contacts'><affiliation jid='bob@trestle.test' affiliation='outcast'/></affiliations>"));
        assertEquals(List.of("1"), bob.ids(ALICE, "family"));
        assertEquals(List.of("1"), bob.ids(ALICE, "private"));
        assertEquals("forbidden", bob.refused(GET, ALICE, itemsOf("contacts")));
    }

    @Test
    void pagesItemsThatExceedOneResponse() throws Exception {
        String large = "<v xmlns='urn:test'>" + "x".repeat(200_000) + "</v>";
        for (String id : List.of("1", "2", "3")) {
            alice.set(publication("n", id, large, "max_items", "max"));
        }
        assertEquals(List.of("2", "3"), alice.ids(ALICE, "n"));
        String earlier = alice.get(
                ALICE, pubsub("<items node='n'/><set xmlns='http://jabber.org/protocol/rsm'><before>2</before></set>"));
        assertContains("<first index='0'>1</first><last>1</last><count>3</count>", earlier);
    }

    @Test
    void limitsTheNodesOfAnAccount() throws Exception {
        PubSubStore store = new PubSubStore(cluster.node(0), cluster.node(0).store, cluster.timers);
        await(store.run(ALICE, null, cluster.loop(), transaction -> {
            transaction.list("");
            for (int i = 0; i < PubSubLimits.MAX_NODES; i++) {
                NodeRepository.personal(transaction).findOrCreate("n" + i);
            }
            return true;
        }));
        assertEquals(
                "policy-violation max-nodes-exceeded", alice.refused(SET, SERVICE, pubsub("<create node='more'/>")));
        alice.set(owner("<delete node='n0'/>"));
        alice.set(publication("more", "1", VALUE));
    }

    @Test
    void guestsStoreNothingButCanRead() throws Exception {
        cluster.openToTemporaryUsers();
        await(cluster.node(0)
                .accounts
                .addGuest(
                        "guest@trestle.test",
                        "a long password",
                        cluster.timers.now().plusSeconds(3600)));
        PubSubClient guest = client(0, "guest", "web");
        alice.set(publication("n", "1", VALUE, "access_model", "open"));
        assertEquals(List.of("1"), guest.ids(ALICE, "n"));
        assertEquals("not-allowed", guest.refused(SET, guest.jid.bare(), publication("n", "1", VALUE)));
        assertEquals("not-allowed", guest.refused(SET, guest.jid.bare(), "<vCard xmlns='vcard-temp'/>"));
        assertEquals("not-allowed", guest.refused(SET, SERVICE, pubsub("<create node='n'/>")));
    }
}
