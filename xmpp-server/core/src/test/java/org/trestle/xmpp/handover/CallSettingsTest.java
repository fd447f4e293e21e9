package org.trestle.xmpp.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;

final class CallSettingsTest {
    private static final Jid OWNER = Jid.of("ann@example.com/desk");

    private final CallSettings settings = new CallSettings();

    CallSettingsTest() {
        settings.isCreationSeen = true;
        settings.onAffiliation(OWNER, "owner");
    }

    private static String account(int number) {
        return "firstname.lastname" + number + "@example.com";
    }

    private void set(String affiliation, int from, int to) {
        for (int number = from; number < to; number++) {
            settings.accept(
                    OWNER, Muc.adminQuery("jid", account(number), "affiliation", affiliation), nickname -> null);
        }
    }

    private List<String> restored(String affiliation) {
        Seat visitor = new Seat(OWNER, Jid.of("staff@cb1.example.com/ann"), Instant.EPOCH);
        visitor.grantedAffiliation = "owner";
        return settings.restoration(visitor, false).stream()
                .map(request -> request.query().firstChild())
                .filter(item -> affiliation.equals(item.attribute("affiliation")))
                .map(item -> item.attribute("jid"))
                .toList();
    }

    @Test
    void aRoomWith500MembersCanBeCreatedAgain() {
        set("member", 0, 500);

        assertTrue(settings.isComplete());
        assertEquals(500, restored("member").size());
    }

    @Test
    void anyNumberOfMembersLeavesNoGapAndDisplacesNoLossOfRights() {
        set("admin", 0, 1);
        set("member", 1, 3000);
        set("member", 0, 1);
        set("none", 2000, 2500);
        set("outcast", 2999, 3000);

        assertFalse(settings.hasGaps);
        assertFalse(settings.isComplete(), "an instance without the room would lack members");
        assertTrue(restored("member").contains(account(0)));
        assertEquals(500, restored("none").size());
        assertEquals(List.of(account(2999)), restored("outcast"));
    }

    @Test
    void aNewMemberOfARoomWithUnknownAdminsIsRecordedBecauseItMayBeADemotion() {
        settings.isCreationSeen = false;
        set("member", 0, 1500);

        assertTrue(restored("member").contains(account(1499)));
    }

    @Test
    void aRecordThatOmitsMembersStillDoesSoAfterItWasStored() throws IOException {
        set("member", 0, 1500);
        ByteArrayOutputStream row = new ByteArrayOutputStream();
        settings.writeHints(new DataOutputStream(row));

        CallSettings read = new CallSettings();
        read.readHints(new DataInputStream(new ByteArrayInputStream(row.toByteArray())));

        assertTrue(read.lacksOnlyMembers);
    }

    @Test
    void aBanThatCannotBeRecordedIsAGap() {
        set("outcast", 0, 2100);

        assertTrue(settings.hasGaps);
    }
}
