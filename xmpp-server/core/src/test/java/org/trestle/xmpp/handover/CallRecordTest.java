package org.trestle.xmpp.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;

final class CallRecordTest {
    private static final String INSTANCE = "instance/a";
    private static final Jid USER = Jid.of("ann@trestle.test/desk");
    private static final Jid OCCUPANT = Jid.of("call@cb1.trestle.test/ann");
    private static final Muc.Status OWN = new Muc.Status("participant", "none", null, List.of("110"));

    private static CallRecord withParticipant() {
        CallRecord record = new CallRecord(OCCUPANT.bare(), Instant.EPOCH);
        record.onConfirmed(USER, OCCUPANT, OWN, true, INSTANCE);
        return record;
    }

    @Test
    void aDepartureThatIsRecordedLateDoesNotUndoTheNextJoin() {
        Seat known = withParticipant().seat(USER);
        CallRecord record = withParticipant();
        record.onRemoved(USER, OWN, INSTANCE);
        record.onConfirmed(USER, OCCUPANT, OWN, true, INSTANCE);

        record.onLeft(USER, known);
        record.onJoin(USER, OCCUPANT, "", true, INSTANCE);
        assertEquals(1, record.participants().size());
    }

    @Test
    void aDepartureEndsTheStayThatItBelongsTo() {
        CallRecord record = withParticipant();
        record.onLeft(USER, withParticipant().seat(USER));
        assertEquals(List.of(), record.participants());
    }
}
