package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.calls.SpaceFixture.await;
import static org.trestle.server.HostedSpace.PASSCODE;

import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.calls.live.SpaceCredentialReplacer;
import org.trestle.feature.calls.space.AccessMethod;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.HostedSpace.Person;

/** Tests whom the access methods and the memberships of a space admit, with the real node and the real call bridge. */
@Tag("slow")
final class SpaceAccessTest {
    private HostedSpace hosted;
    private SpaceAccessEditor access;
    private String space;

    @BeforeEach
    void start() throws Exception {
        hosted = new HostedSpace();
        access = new SpaceAccessEditor(hosted.node, new SecureRandom());
        space = hosted.space.id();
    }

    @AfterEach
    void stop() throws Exception {
        hosted.close();
    }

    @Test
    void anAccessMethodHasItsOwnCredentialsAndItsDeletionEndsOnlyItsAdmissions() throws Exception {
        AccessMethod method = await(access.addMethod(
                space,
                Map.of(MeetingSpaceField.CALL_ID, "2000", MeetingSpaceField.PASSCODE, "1357"),
                "",
                Generate.NOTHING));
        Person bob = hosted.person("bob");
        Person carol = hosted.person("carol");
        Person dan = hosted.person("dan");
        assertEquals("not-authorized", bob.join("call='2000' passcode='2468'"));
        assertEquals("not-authorized", bob.join("call='1000' passcode='1357'"));
        assertEquals("joined", bob.join("call='2000' passcode='1357'"));
        assertEquals("joined", carol.join("call='2000' secret='" + method.get(MeetingSpaceField.SECRET) + "'"));
        assertEquals("joined", dan.join(PASSCODE));
        assertEquals(dan.call, bob.call);

        await(access.deleteMethod(space, method.id()));
        hosted.heartbeat();
        assertTrue(bob.received().contains("<revoked"));
        assertTrue(carol.received().contains("<revoked"));
        assertEquals("joined", dan.rejoin());
        assertEquals("not-authorized", bob.join("call='2000' passcode='1357'"));
    }

    @Test
    void aNewLinkEndsEveryWayThatTheOldOneHasRevealedAndNoOther() throws Exception {
        AccessMethod open =
                await(access.addMethod(space, Map.of(MeetingSpaceField.CALL_ID, "2000"), "", Generate.NOTHING));
        Generate newLink = new Generate(false, true);
        Person bob = hosted.person("bob");

        MeetingSpace changed = await(hosted.spaces.change(space, Map.of(), newLink));
        assertEquals("not-authorized", bob.join(PASSCODE));
        assertEquals("joined", hosted.person("carol").join("call='2000'"));
        String passcode = "call='1000' passcode='" + changed.get(MeetingSpaceField.PASSCODE) + "'";

        await(access.changeMethod(space, open.id(), Map.of(), null, newLink));
        assertEquals("not-authorized", bob.join("call='2000'"));
        assertEquals("not-authorized", bob.join("call='2000' secret='" + open.get(MeetingSpaceField.SECRET) + "'"));
        assertEquals("joined", bob.join(passcode));

        await(hosted.spaces.change(space, Map.of(MeetingSpaceField.PASSCODE, "1357"), newLink));
        assertEquals("joined", hosted.person("dan").join("call='1000' passcode='1357'"));
    }

    @Test
    void aMemberJoinsAClosedSpaceWithoutThePasscode() throws Exception {
        Person bob = hosted.person("bob");
        Person carol = hosted.person("carol");
        hosted.set(MeetingSpaceField.NON_MEMBER_ACCESS, "false");
        String account = await(access.addMember(space, "bob@" + TestCluster.DOMAIN));
        assertEquals("not-authorized", carol.join(PASSCODE));
        assertEquals("joined", bob.join("call='1000'"));
        assertEquals("joined", bob.rejoin());

        String other = await(access.addMember(space, "carol@" + TestCluster.DOMAIN));
        await(access.removeMember(space, account));
        assertEquals("not-authorized", bob.rejoin());

        await(hosted.spaces.removeOwners(other::equals));
        assertEquals(
                List.of(), Objects.requireNonNull(hosted.spaces.find(space)).members());
    }

    @Test
    void replacedCredentialsKeepTheSeatsButNeitherAdmitNorRevealTheNewOnes() throws Exception {
        AccessMethod method =
                await(access.addMethod(space, Map.of(MeetingSpaceField.CALL_ID, "2000"), "", Generate.NOTHING));
        Person customer = hosted.person("customer");
        Person leaver = hosted.person("leaver");
        assertEquals("joined", customer.joinAsGuest());
        assertEquals("ok", leaver.fetchTicket(HostedSpace.LINK));
        hosted.heartbeat();
        SpaceCredentialReplacer replacer =
                new SpaceCredentialReplacer(hosted.node, hosted.cluster.timers::now, new SecureRandom());
        for (int dismissals = 0; dismissals < 2; dismissals++) {
            await(replacer.replace(space));
            hosted.heartbeat();
            assertFalse(customer.received().contains("<revoked"));
        }

        assertEquals("not-authorized", leaver.present());
        for (String known : List.of(
                "ticket='" + leaver.ticket + "'",
                HostedSpace.LINK,
                PASSCODE,
                "call='2000'",
                "call='2000' secret='" + method.get(MeetingSpaceField.SECRET) + "'")) {
            assertEquals("not-authorized", leaver.join(known), known);
        }
        hosted.replaceBridge("cb2");
        assertEquals("joined", customer.rejoin());
        Stanza invitation = customer.ask(
                Iq.Type.GET, Jid.of(customer.call), "<invitation" + HostedSpace.NS + " origin='https://example.com'/>");
        assertEquals(
                Element.parse("<invitation" + HostedSpace.NS + " name='Planning'/>"),
                invitation.child("invitation", CallProtocol.NAMESPACE));

        hosted.set(MeetingSpaceField.SECRET, "revoked-on-purpose");
        hosted.heartbeat();
        assertTrue(customer.received().contains("<revoked"));
    }

    @Test
    void aFormerMemberLeavesTheRunningCallAlone() throws Exception {
        List<Person> members = List.of(hosted.person("bob"), hosted.person("carol"));
        for (Person member : members) {
            await(access.addMember(space, member.name + "@" + TestCluster.DOMAIN));
            assertEquals("joined", member.join("call='1000'"));
        }
        hosted.heartbeat();
        await(access.removeMember(space, "bob@" + TestCluster.DOMAIN));
        hosted.heartbeat();

        assertTrue(members.get(0).received().contains("<revoked"));
        assertEquals("joined", members.get(1).rejoin());
    }
}
