package org.trestle.feature.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.calls.SpaceFixture.await;

import java.security.SecureRandom;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.feature.calls.live.AdmissionResult;
import org.trestle.feature.calls.live.AdmissionResult.Admitted;
import org.trestle.feature.calls.live.AdmissionResult.Denied;
import org.trestle.feature.calls.live.AdmissionResult.Reason;
import org.trestle.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.feature.calls.space.OwnSpaceStore;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupStore;
import org.trestle.protocol.call.AdmissionTicket;

final class CallAdmissionTest {
    private static final String OWNER = "alice@example.com";
    private static final String GUEST = "guest1@example.com";
    private static final String LINK = "link-secret";

    private final SpaceFixture cluster = new SpaceFixture();
    private MeetingSpace space;

    @BeforeEach
    void addSpace() {
        await(cluster.tables()
                .commit(Change.of().put("users", OWNER, new byte[0]).build()));
        space = cluster.add(Map.of(
                MeetingSpaceField.PASSCODE,
                "2468",
                MeetingSpaceField.SECRET,
                LINK,
                MeetingSpaceField.OWNER_JID,
                OWNER));
        cluster.connectHost("cb1");
    }

    private boolean accepts(String passcode, String secret, @Nullable String user) {
        return cluster.admission.objection(space, new JoinCredentials("1", passcode, secret), user) == null;
    }

    private CompletionStage<AdmissionResult> admit(String account) {
        String grant = cluster.admission.grant(space, new JoinCredentials("1", "", LINK), account);
        return cluster.admission.admit(space, account, grant, account);
    }

    private static Admitted admitted(CompletionStage<AdmissionResult> result) {
        return assertInstanceOf(Admitted.class, await(result));
    }

    private static Reason denied(CompletionStage<AdmissionResult> result) {
        return assertInstanceOf(Denied.class, await(result)).reason();
    }

    private LiveCall call() {
        return Objects.requireNonNull(cluster.calls.inSpace(space.id()));
    }

    private String secretOf(String bridge) {
        return Objects.requireNonNull(cluster.callBridges.find(bridge)).secret().reveal();
    }

    private String receipt(Admitted admitted) {
        return Objects.requireNonNull(AdmissionTicket.verify(admitted.ticket(), this::secretOf))
                .receipt()
                .sign(secretOf("cb1"));
    }

    private void report(String... accounts) {
        List<LiveCall.Member> members = Stream.of(accounts)
                .map(account -> BridgeReports.member(account, "Guest", false))
                .toList();
        await(cluster.calls.update(call(), call -> call.withMembers(members, cluster.now)));
    }

    @Test
    void theMembersOfTheOwningGroupAreOwnersUntilTheyLeaveIt() {
        String bob = "bob@example.com";
        await(cluster.tables().commit(Change.of().put("users", bob, new byte[0]).build()));
        GroupStore groups = new GroupStore(cluster);
        Group team = await(groups.add("Team", "", false));
        space = await(cluster.spaces.change(
                space.id(), Map.of(MeetingSpaceField.OWNER_GROUP, team.id()), MeetingSpaceStore.Generate.NOTHING));
        assertFalse(accepts("", "", bob));

        await(groups.addMembers(team, List.of(bob)));
        assertTrue(accepts("", "", bob));
        Admitted admitted = admitted(admit(bob));
        assertTrue(Objects.requireNonNull(AdmissionTicket.verify(admitted.ticket(), this::secretOf))
                .owner());
        try (OwnSpaceStore own = new OwnSpaceStore(cluster.tables(), new SecureRandom())) {
            assertEquals(List.of(space), own.list(bob));

            await(groups.removeMembers(team, List.of(bob)));
            assertEquals(List.of(), own.list(bob));
        }
        assertFalse(accepts("", "", bob));
        assertEquals(Reason.CREDENTIALS, denied(cluster.admission.renew(receipt(admitted), bob)));
    }

    @Test
    void onlyTheOwnerNeedsNeitherPasscodeNorLink() {
        assertTrue(accepts("٢٤٦٨", "", null) && accepts("", LINK, null) && accepts("", "", OWNER));
        assertTrue(!accepts("", "", null) && !accepts("1357", "", "bob@example.com") && !accepts("", "2468", null));
        space = await(cluster.spaces.change(
                space.id(), Map.of(MeetingSpaceField.NON_MEMBER_ACCESS, "false"), Generate.NOTHING));
        assertTrue(accepts("", "", OWNER) && !accepts("2468", "", "bob@example.com") && !accepts("", LINK, null));
    }

    @Test
    void thePolicyTurnsOffEachWayOfJoining() {
        await(cluster.policy.change(Map.of(GuestPolicy.ID_ENTRY_MODE, "disabled")));
        assertTrue(!accepts("2468", "", null) && accepts("", LINK, null) && accepts("2468", "", "bob@example.com"));
        await(cluster.policy.change(Map.of(GuestPolicy.ID_ENTRY_MODE, "", GuestPolicy.ALLOW_WEBLINK_ACCESS, "false")));
        assertTrue(accepts("2468", "", null) && !accepts("", LINK, null));
    }

    @Test
    void theIdOfASpaceIsAcceptedOnlyInALink() {
        assertNull(cluster.admission.find(new JoinCredentials(space.id(), "2468", "")));
        assertEquals(space, cluster.admission.find(new JoinCredentials(space.id(), "", LINK)));
    }

    @Test
    void aLockedCallAdmitsOnlyTheOwnerAndItsParticipants() {
        Admitted early = admitted(admit(GUEST));
        report(GUEST);
        await(cluster.calls.lock(call(), true));
        assertEquals(Reason.LOCKED, denied(admit("guest2@example.com")));
        assertEquals(Reason.LOCKED, denied(cluster.admission.renew(early.ticket(), GUEST)));
        admitted(admit(OWNER));
        assertEquals(
                early.nickname(),
                admitted(cluster.admission.renew(receipt(early), GUEST)).nickname());
    }

    @Test
    void aGuestWhoLeftBeforeTheLockCannotReturnUntilItIsLifted() {
        String receipt = receipt(admitted(admit(GUEST)));
        report(OWNER, GUEST);
        report(OWNER);
        await(cluster.calls.lock(call(), true));
        assertEquals(Reason.LOCKED, denied(cluster.admission.renew(receipt, GUEST)));
        await(cluster.calls.lock(call(), false));
        admitted(cluster.admission.renew(receipt, GUEST));
    }

    @Test
    void theParticipantsOfALockedCallReturnAfterTheBridgeHasRestarted() {
        String late = "guest2@example.com";
        String receipt = receipt(admitted(admit(GUEST)));
        String lateReceipt = receipt(admitted(admit(late)));
        report(GUEST);
        await(cluster.calls.lock(call(), true));
        report(GUEST, late);
        report();
        await(cluster.calls.lock(call(), true));
        admitted(cluster.admission.renew(receipt, GUEST));
        admitted(cluster.admission.renew(lateReceipt, late));
    }

    @Test
    void aReceiptIsUselessToOthersAfterARemovalAndInALaterCall() {
        String receipt = receipt(admitted(admit(GUEST)));
        assertEquals(Reason.CREDENTIALS, denied(cluster.admission.renew(receipt, "guest2@example.com")));
        await(cluster.calls.update(call(), call -> call.withRemoved(GUEST)));
        assertEquals(Reason.REMOVED, denied(cluster.admission.renew(receipt, GUEST)));
        await(cluster.calls.end(call()));
        admitted(admit(OWNER));
        assertEquals(Reason.ENDED, denied(cluster.admission.renew(receipt, GUEST)));
    }

    @Test
    void anExpiredTicketIsNotRenewed() {
        Admitted admitted = admitted(admit(GUEST));
        cluster.now = cluster.now.plus(AdmissionTicket.LIFETIME).plusSeconds(1);
        assertEquals(Reason.CREDENTIALS, denied(cluster.admission.renew(admitted.ticket(), GUEST)));
    }

    @Test
    void renewingAnUnusedTicketDoesNotExtendIt() {
        String ticket = admitted(admit(GUEST)).ticket();
        cluster.now = cluster.now.plusSeconds(40);
        String renewed = admitted(cluster.admission.renew(ticket, GUEST)).ticket();
        cluster.now = cluster.now.plusSeconds(40);
        assertEquals(Reason.CREDENTIALS, denied(cluster.admission.renew(renewed, GUEST)));
    }

    @Test
    void aFullCallStillAdmitsAReturningParticipant() {
        String receipt = receipt(admitted(admit(GUEST)));
        LiveCall.Member member = BridgeReports.member(GUEST, "Guest", false);
        await(cluster.calls.update(call(), call -> call.withMembers(Collections.nCopies(6, member), cluster.now)));
        assertEquals(Reason.FULL, denied(admit("guest2@example.com")));
        admitted(cluster.admission.renew(receipt, GUEST));
    }

    @Test
    void aDamagedTicketNeverChangesItsMeaning() {
        String text = admitted(admit(GUEST)).ticket();
        String secret = secretOf("cb1");
        AdmissionTicket original = AdmissionTicket.verify(text, name -> secret);
        assertNotNull(original);
        assertNull(AdmissionTicket.verify(text, name -> "another secret"));
        Random random = new Random(29);
        for (int i = 0; i < 5000; i++) {
            StringBuilder damaged = new StringBuilder(text);
            damaged.setCharAt(random.nextInt(text.length()), (char) random.nextInt(128));
            damaged.setLength(random.nextBoolean() ? text.length() : random.nextInt(text.length()));
            // Base64 has several spellings of its last character, which decode to the same ticket.
            AdmissionTicket decoded = AdmissionTicket.verify(damaged.toString(), name -> secret);
            assertTrue(decoded == null || decoded.equals(original), damaged::toString);
        }
    }
}
