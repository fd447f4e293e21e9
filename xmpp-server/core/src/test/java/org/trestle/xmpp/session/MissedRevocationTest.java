package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;
import org.trestle.server.SmallMemoryCluster;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.LocalDomains;

/** A session sleeps on the second node, and is revoked while that node has failed and is not declared lost yet. */
@Tag("slow")
@Tag("selection")
final class MissedRevocationTest extends SmallMemoryCluster {
    private static final String DOMAIN = "branch.test";
    private static final BareJid ALICE = BareJid.of("alice@" + DOMAIN);
    private static final String PASSWORD = "a password that is good";

    enum Revocation {
        DELETION,
        DELETION_AND_NAMESAKE,
        NEW_PASSWORD,
        DISABLING,
        LOGOUT,
        REMOVAL_OF_DOMAIN
    }

    private Peer phone;
    private Peer bob;
    private String resumptionId;

    @BeforeEach
    void sleep() throws Exception {
        await(cluster.node(1)
                .tables
                .commit(Change.of().put(LocalDomains.TABLE, DOMAIN, new byte[0]).build()));
        await(cluster.node(1).accounts.add(ALICE.toString(), PASSWORD, false));
        cluster.settle();
        phone = Peer.bind(cluster.node(1), cluster.loop(), ALICE, "phone").available(0);
        resumptionId = detach(phone);
        bob = account(0, "bob");
        bob.chat(phone.jid, "waiting");
        pass(2);
        cluster.kill(cluster.node(1));
    }

    @ParameterizedTest
    @EnumSource
    void theStandbyEndsTheSessionAtOnce(Revocation revocation) throws Exception {
        revoke(revocation);

        declareLost();

        assertEquals(List.of(), phones());
    }

    @Test
    void aSessionWithoutARevocationContinues() throws Exception {
        declareLost();
        pass(11);

        resume(phone, 0, resumptionId).expectMessage("waiting");
    }

    /** The standby's commits are delayed, so a resumption moves the session before the standby can end it. */
    @ParameterizedTest
    @EnumSource(names = {"DELETION", "DELETION_AND_NAMESAKE", "REMOVAL_OF_DOMAIN"})
    void theNodeThatRestoresTheSessionEndsIt(Revocation revocation) throws Exception {
        revoke(revocation);
        cluster.log().stall(cluster.node(2).id);
        declareLost();
        assertEquals(1, phones().size());

        phone.resuming(cluster.node(0), new Peer(cluster.loop(), ALICE), resumptionId, 0);
        cluster.settle();
        cluster.log().release(cluster.node(2).id);

        TestCluster.awaitCondition("the session ends", () -> phones().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNamesakeGetsNoMessageOfTheFormerOwner(boolean isRestored) throws Exception {
        revoke(Revocation.DELETION_AND_NAMESAKE);
        Peer namesake = namesake();

        if (isRestored) {
            cluster.log().stall(cluster.node(2).id);
        }
        declareLost();
        if (isRestored) {
            phone.resuming(cluster.node(0), new Peer(cluster.loop(), ALICE), resumptionId, 0);
            cluster.settle();
            cluster.log().release(cluster.node(2).id);
        }

        bob.expectError(Condition.SERVICE_UNAVAILABLE, phone.jid.toString());
        cluster.settle();
        assertHasNoMessage(namesake);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aMessageInFlightToTheFailedNodeIsReturned(boolean isForBareJid, boolean isUnbound) throws Exception {
        Jid to = isForBareJid ? ALICE : phone.jid;
        Peer carol = account(0, "carol");
        carol.chat(to, "in flight");
        cluster.settle();
        revoke(Revocation.DELETION_AND_NAMESAKE);
        if (isUnbound) {
            unbindPhone();
        }
        Peer namesake = namesake();

        declareLost();

        assertHasNoMessage(namesake);
        carol.expectError(Condition.SERVICE_UNAVAILABLE, to.toString());
        carol.chat(ALICE, "welcome");
        namesake.expectMessage("welcome");
    }

    /** The standby cannot end the session before the namesake is there. */
    @Test
    void aMessageThatWaitsForTheResumptionIsReturned() throws Exception {
        declareLost();
        Peer carol = account(0, "carol");
        carol.chat(phone.jid, "buffered");
        cluster.settle();
        cluster.log().stall(cluster.node(2).id);
        revoke(Revocation.DELETION_AND_NAMESAKE);
        Peer namesake = namesake();

        cluster.log().release(cluster.node(2).id);
        cluster.settle();

        assertHasNoMessage(namesake);
        carol.expectError(Condition.SERVICE_UNAVAILABLE, phone.jid.toString());
    }

    @Test
    void aMessageInFlightSurvivesANewPassword() throws Exception {
        account(0, "carol").chat(phone.jid, "in flight");
        cluster.settle();
        revoke(Revocation.NEW_PASSWORD);
        unbindPhone();
        Peer desk = namesake();

        declareLost();

        assertTrue(
                desk.inbox.stream().anyMatch(each -> each.children().toString().contains("in flight")));
    }

    /** The namesake may only be told that the former owner's session has ended. */
    private static void assertHasNoMessage(Peer namesake) throws Exception {
        for (Stanza next = namesake.next(); next != null; next = namesake.next()) {
            assertTrue(
                    next instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE, next.toString());
        }
    }

    private void unbindPhone() throws Exception {
        await(cluster.node(0)
                .directory()
                .unbind(ALICE.toString(), "phone", phones().get(0).session()));
        cluster.settle();
    }

    private Peer namesake() throws Exception {
        Peer desk =
                track(Peer.bind(cluster.node(0), cluster.loop(), ALICE, "desk")).available(0);
        cluster.settle();
        desk.drained();
        return desk;
    }

    private void revoke(Revocation revocation) throws Exception {
        TestCluster.Node node = cluster.node(0);
        String account = ALICE.toString();
        switch (revocation) {
            case DELETION -> await(node.accounts.del(account));
            case DELETION_AND_NAMESAKE -> {
                await(node.accounts.del(account));
                await(node.accounts.add(account, PASSWORD, false));
            }
            case NEW_PASSWORD -> await(node.accounts.passwd(account, "another password that is good"));
            case DISABLING -> await(node.accounts.enable(account, false));
            case LOGOUT -> await(node.accounts.revocations().revoke(account, null));
            case REMOVAL_OF_DOMAIN ->
                await(node.tables.commit(Change.of()
                        .delete(LocalDomains.TABLE, DOMAIN, Change.ANY)
                        .build()));
        }
        cluster.settle();
        assertEquals(1, phones().size());
    }

    private void declareLost() throws Exception {
        cluster.declareLost(cluster.node(1));
        cluster.settle();
    }

    private List<Binding> phones() {
        return cluster.node(0).directory().bindings(ALICE.toString()).stream()
                .filter(each -> each.resource().equals("phone"))
                .toList();
    }
}
