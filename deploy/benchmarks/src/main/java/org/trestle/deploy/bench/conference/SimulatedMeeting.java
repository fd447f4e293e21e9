package org.trestle.deploy.bench.conference;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * One room and its participants, who exchange one stanza at a time. Each stanza carries the room's next sequence
 * number, and counts as delivered when each of its recipients has received it once. A received stanza with any other
 * number is a duplicate or out of order.
 */
final class SimulatedMeeting implements ClosedLoopTrafficSource {
    static final int PARTICIPANTS = 5;
    /**
     * The repeating sequence of stanzas in a meeting, one letter each: C is a chat message, P a presence update, I an
     * IQ to the conference focus, L a leave and J a join.
     */
    private static final String MIX = "CPICPCIPCLJCPICPCIPC";

    private static final int EVERYONE = (1 << PARTICIPANTS) - 1;

    private final String room;
    private final String focus;
    private final List<Consumer<String>> participants;
    private final Consumer<String> failures;
    private Runnable delivered = () -> {};
    private int step;
    private long sequence;
    /** A bit mask of the participants that have not yet received the stanza in flight. */
    private int awaited;
    /**
     * The index of the participant whose join is in progress, or -1 if there is none. The join ends when the
     * participant receives the room's subject.
     */
    private int joining = -1;
    /** The number of other occupants whose presence the joining participant has not received. */
    private int awaitedOccupants;

    /** Receives the answer to the IQ that is in flight while the room is being opened. */
    private @Nullable Consumer<String> onAnswer;

    private boolean messagesOnly;
    private int sender;

    /** @param participants one function per participant, which sends a stanza from that participant */
    SimulatedMeeting(int number, String focus, List<Consumer<String>> participants, Consumer<String> failures) {
        this.room = "meeting" + number + "@" + XmppBenchmarkServer.ROOMS;
        this.focus = focus;
        this.participants = participants;
        this.failures = failures;
        // Start each room at a different position in MIX, the repeating sequence of stanza types. Otherwise the
        // participants of all rooms would rejoin at the same time.
        int offset = number % MIX.length();
        this.step = MIX.charAt(offset) == 'J' ? offset + 1 : offset;
    }

    /** Creates the room, and lets the participants join one after another. */
    CompletableFuture<Void> open() {
        CompletableFuture<Void> opened = new CompletableFuture<>();
        delivered = () -> request(0, ChatRoom.unlock(room), answer -> joinFrom(1, opened));
        join(0, 1);
        return opened;
    }

    private void joinFrom(int participant, CompletableFuture<Void> opened) {
        if (participant == PARTICIPANTS) {
            opened.complete(null);
        } else {
            delivered = () -> joinFrom(participant + 1, opened);
            joinWhenVisible(participant);
        }
    }

    /**
     * Joins once the participant's node knows the room. A node of an ejabberd cluster learns of a new room
     * asynchronously, and a join that arrives earlier creates a second room with the same address.
     */
    private void joinWhenVisible(int participant) {
        request(participant, MeetingStanzas.lookup(room), answer -> {
            if (XmlTextSearch.attribute(answer, "type").equals("result")) {
                join(participant, participant + 1);
            } else {
                joinWhenVisible(participant);
            }
        });
    }

    private void request(int participant, String iq, Consumer<String> answered) {
        onAnswer = answered;
        participants.get(participant).accept(iq);
    }

    private void join(int participant, int occupants) {
        joining = participant;
        awaitedOccupants = occupants - 1;
        awaited = (1 << occupants) - 1;
        participants.get(participant).accept(MeetingStanzas.join(occupant(participant), ++sequence));
    }

    /** Sets whether the participants send only chat messages, instead of the mix of a meeting. */
    void sendOnlyMessages(boolean only) {
        messagesOnly = only;
    }

    @Override
    public void sendNext(Runnable whenDelivered) {
        delivered = whenDelivered;
        boolean isRejoining = MIX.charAt(step % MIX.length()) == 'J';
        char kind = messagesOnly && !isRejoining ? 'C' : MIX.charAt(step++ % MIX.length());
        if (kind == 'J') {
            join(sender, PARTICIPANTS);
            return;
        }
        sender = (sender + 1) % PARTICIPANTS;
        sequence++;
        awaited = kind == 'I' ? 1 << sender : EVERYONE;
        participants
                .get(sender)
                .accept(
                        switch (kind) {
                            case 'C' -> OneToOneChatTraffic.message(room, "groupchat", sequence);
                            case 'P' -> MeetingStanzas.update(occupant(sender), sequence);
                            case 'I' -> MeetingStanzas.focusRequest(focus, room, sequence);
                            default -> MeetingStanzas.leave(occupant(sender), sequence);
                        });
    }

    private String occupant(int participant) {
        return room + "/p" + participant;
    }

    /** Verifies a stanza that a participant has received. */
    void received(int participant, String stanza) {
        long number = XmlTextSearch.sequence(stanza);
        if (number == sequence && (awaited & (1 << participant)) != 0) {
            awaited &= ~(1 << participant);
        } else if (number >= 0 && participant == joining && awaitedOccupants > 0 && stanza.startsWith("<presence")) {
            awaitedOccupants--;
        } else if (number >= 0) {
            failures.accept("a duplicate or a change of order: " + occupant(participant) + " received stanza " + number
                    + " while " + sequence + " was in flight");
            return;
        } else if (participant == joining && stanza.contains("<subject")) {
            joining = -1;
            if (awaitedOccupants > 0) {
                failures.accept("a loss: " + occupant(participant) + " joined without the presence of every occupant");
            }
        } else if (onAnswer != null && stanza.startsWith("<iq")) {
            Consumer<String> answered = onAnswer;
            onAnswer = null;
            answered.accept(stanza);
            return;
        } else {
            return;
        }
        if (awaited == 0 && joining < 0) {
            delivered.run();
        }
    }
}
