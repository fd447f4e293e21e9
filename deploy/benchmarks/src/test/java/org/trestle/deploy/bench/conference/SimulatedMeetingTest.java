package org.trestle.deploy.bench.conference;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SimulatedMeetingTest {
    private static final int JOINING_ROOM = 9;

    private final List<String> sent = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private int completed;

    private SimulatedMeeting meeting(int number) {
        return new SimulatedMeeting(
                number, "focus", Collections.nCopies(SimulatedMeeting.PARTICIPANTS, sent::add), failures::add);
    }

    private void reflect(SimulatedMeeting meeting, int... participants) {
        for (int participant : participants) {
            meeting.received(participant, sent.get(sent.size() - 1));
        }
    }

    @Test
    void aMessageIsCompleteOnlyWhenEveryParticipantHasIt() {
        SimulatedMeeting meeting = meeting(0);
        meeting.sendNext(() -> completed++);
        reflect(meeting, 0, 1, 2, 3);
        assertEquals(0, completed);
        reflect(meeting, 4);
        assertEquals(1, completed);
        assertEquals(List.of(), failures);
    }

    @Test
    void reportsADuplicateEvenIfItArrivesLate() {
        SimulatedMeeting meeting = meeting(0);
        meeting.sendNext(() -> completed++);
        reflect(meeting, 0, 1, 2, 3, 4);
        meeting.sendNext(() -> completed++);
        meeting.received(2, sent.get(0));
        assertEquals(1, failures.size());
        assertTrue(failures.get(0).startsWith("a duplicate"), failures.get(0));
    }

    @Test
    void aParticipantJoinsOnlyWhenItsNodeKnowsTheRoom() {
        SimulatedMeeting meeting = meeting(0);
        var unused = meeting.open();
        reflect(meeting, 0);
        meeting.received(0, "<message><subject/></message>");
        meeting.received(0, "<iq type='result' id='unlock'/>");
        meeting.received(1, "<iq type='error' id='lookup'><error><item-not-found/></error></iq>");
        String lookup = MeetingStanzas.lookup("meeting0@conference.bench.test");
        assertEquals(List.of(lookup, lookup), sent.subList(2, sent.size()));
        meeting.received(1, "<iq type='result' id='lookup'/>");
        assertEquals(MeetingStanzas.join("meeting0@conference.bench.test/p1", 2), sent.get(4));
        assertEquals(List.of(), failures);
    }

    @ParameterizedTest
    @CsvSource({"4, 0", "3, 1"})
    void aJoinNeedsThePresenceOfEveryOtherOccupant(int presences, int expectedFailures) {
        SimulatedMeeting meeting = meeting(JOINING_ROOM);
        meeting.sendNext(() -> completed++);
        reflect(meeting, 0, 1, 2, 3, 4);
        meeting.sendNext(() -> completed++);
        for (int i = 0; i < presences; i++) {
            meeting.received(1, MeetingStanzas.update("other", 0));
        }
        reflect(meeting, 0, 1, 2, 3, 4);
        assertEquals(1, completed, "the subject is still missing");
        meeting.received(1, "<message><subject/></message>");
        assertEquals(2, completed);
        assertEquals(expectedFailures, failures.size());
    }
}
