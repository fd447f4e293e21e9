package org.trestle.deploy.simulation.workload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.cluster.ArchiveModel;
import org.trestle.deploy.simulation.runtime.World;

/** What the users and the operator observe during one run, in the format that the history rules check. */
public final class History {
    /** A numbered stanza. Its number is its {@code id} and its body, and is unique in the run. */
    record Sent(String from, String to, String number) {}

    private final World world;
    private final List<HistoryEvent> events = new ArrayList<>();
    private final Map<String, Sent> sent = new HashMap<>();
    private final Set<String> givenUp = new LinkedHashSet<>();

    public History(World world) {
        this.world = world;
    }

    public void record(String actor, Object node, EventType type, String... arguments) {
        HistoryEvent event =
                new HistoryEvent(events.size() + 1, micros(), actor, String.valueOf(node), type, List.of(arguments));
        events.add(event);
        world.trace(() ->
                "#" + event.line() + event.toString().substring(event.toString().indexOf(' ')));
    }

    long micros() {
        return world.nanos() / 1_000;
    }

    /** Numbers a stanza, and records that it is sent. */
    Sent send(String from, Object node, String to, String kind) {
        return sendNumbered(from, node, to, kind + (sent.size() + 1));
    }

    /** Records that the result for an IQ request is sent. */
    Sent sendResult(Sent request, Object node) {
        return sendNumbered(request.to, node, request.from, request.number.replace(Workload.REQUEST, Workload.RESULT));
    }

    /** Records that a bridge has handed a stanza over. A bridge keeps no copy, so from now on the stanza must not be lost. */
    void acknowledgeAtOnce(@Nullable Sent stanza) {
        if (stanza != null) {
            record(stanza.from, HistoryEvent.NO_NODE, EventType.ACKED, stanza.to, stanza.number);
        }
    }

    /** Records that a resumption has not counted a stanza, and that its client does not send it again. */
    void giveUp(Sent stanza) {
        givenUp.add(stanza.number);
    }

    /** Returns the numbers of the stanzas that must never arrive. */
    public Set<String> givenUp() {
        return givenUp;
    }

    private Sent sendNumbered(String from, Object node, String to, String number) {
        Sent stanza = new Sent(from, to, number);
        sent.put(stanza.number, stanza);
        record(from, node, EventType.SENDS, to, stanza.number);
        return stanza;
    }

    @Nullable
    Sent find(@Nullable String number) {
        return sent.get(number);
    }

    /** Records the content of the archives of these accounts and rooms. The keys are their JIDs. */
    void recordArchives(ArchiveModel archives, Map<String, String> owners) {
        List<ArchiveModel.Entry> entries = archives.entries();
        new TreeMap<>(owners).forEach((jid, owner) -> {
            for (ArchiveModel.Entry entry : entries) {
                if (entry.owner().equals(jid)) {
                    String payload = entry.payload();
                    Sent message =
                            sent.get(payload.substring(payload.indexOf("<body>") + 6, payload.indexOf("</body>")));
                    record(
                            owner,
                            HistoryEvent.NO_NODE,
                            EventType.ARCHIVED,
                            message.from,
                            message.to,
                            message.number,
                            entry.id());
                    if (owner.equals(Workload.ROOM)) {
                        // A later occupant can read the message, even if the sessions of all present ones have ended.
                        record(
                                "reader",
                                HistoryEvent.NO_NODE,
                                EventType.READS_UP,
                                owner,
                                message.from,
                                message.number,
                                entry.id());
                    }
                }
            }
            record(owner, HistoryEvent.NO_NODE, EventType.ARCHIVE_ENDS);
        });
    }

    public List<HistoryEvent> events() {
        return events;
    }
}
