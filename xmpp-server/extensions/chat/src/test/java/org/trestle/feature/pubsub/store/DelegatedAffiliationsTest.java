package org.trestle.feature.pubsub.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.cluster.sim.TestTables;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.policy.LocalDomains;

final class DelegatedAffiliationsTest {
    @Test
    void aGatewaysAffiliationFromAnEarlierReleaseNeedsThePrivilege() {
        LocalTables tables = new LocalTables(TestTables.CATALOG);
        GatewayStore gateways = new ReplicatedCallBridgeStore(tables, new SecureRandom()).gateways();
        gateways.add("sms", Secret.of("secret-of-sms")).toCompletableFuture().join();
        tables.commit(Change.of()
                        .put(LocalDomains.TABLE, "example.com", new byte[0])
                        .build())
                .toCompletableFuture()
                .join();
        BareJid alice = BareJid.of("alice@example.com");
        Jid bob = Jid.of("bob@example.com");
        Map<Jid, PubSubAffiliation> both =
                Map.of(bob, PubSubAffiliation.MEMBER, Jid.of("sms.example.com"), PubSubAffiliation.MEMBER);
        // A node that no privilege covers has the encoding of earlier releases.
        byte[] record = PubSubCodec.encode(
                new PubSubNode("other", alice, 0, PubSubConfig.PEP_DEFAULT, both, Set.of(), Set.of()));
        DelegatedAffiliations delegations = new DelegatedAffiliations(tables);

        assertEquals(both, delegations.decode("other", alice, record).affiliations());
        assertEquals(
                Set.of(bob),
                delegations
                        .decode(PubSubNamespaces.READ_MARKERS, alice, record)
                        .affiliations()
                        .keySet());

        gateways.update("sms", old -> old.with(List.of(GatewayPrivilege.PUBSUB_OWNER), true))
                .toCompletableFuture()
                .join();
        assertEquals(
                both,
                delegations.decode(PubSubNamespaces.READ_MARKERS, alice, record).affiliations());
    }

    @Test
    void aGatewayDoesNotBorrowThePrivilegeOfItsFirstLabel() {
        LocalTables tables = new LocalTables(TestTables.CATALOG);
        GatewayStore gateways = new ReplicatedCallBridgeStore(tables, new SecureRandom()).gateways();
        gateways.add("sms", Secret.of("one"))
                .thenCompose(added -> gateways.add("sms.example.org", Secret.of("two")))
                .thenCompose(added ->
                        gateways.update("sms", old -> old.with(List.of(GatewayPrivilege.PUBSUB_OWNER), true)))
                .toCompletableFuture()
                .join();
        BareJid alice = BareJid.of("alice@chat.example.org");
        Map<Jid, PubSubAffiliation> members = Map.of(Jid.of("sms.example.org"), PubSubAffiliation.MEMBER);
        byte[] record = PubSubCodec.encode(
                new PubSubNode("other", alice, 0, PubSubConfig.PEP_DEFAULT, members, Set.of(), Set.of()));

        assertEquals(
                Map.of(),
                new DelegatedAffiliations(tables)
                        .decode(PubSubNamespaces.READ_MARKERS, alice, record)
                        .affiliations());
    }
}
