package org.trestle.feature.jitsi;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;

/**
 * Stores one JSON object per meeting in a replicated table, on behalf of a Jitsi service such as polls. An empty object
 * is represented by the absence of a row. Thread-safe.
 */
public final class JsonMeetingData {

    /** Called for each change on every node, in log order, on the thread that applies the log. */
    @FunctionalInterface
    public interface Listener {
        void changed(BareJid room, Map<String, @Nullable Object> before, Map<String, @Nullable Object> after);
    }

    private final MeetingData data;

    JsonMeetingData(MeetingData data) {
        this.data = data;
    }

    /**
     * Returns a view of this data whose changes count against the storage quota of the request's sender; see
     * {@link MeetingData#chargedTo}.
     */
    public JsonMeetingData chargedTo(ParticipantServiceRequest request) {
        return new JsonMeetingData(data.chargedTo(request));
    }

    /** See {@link MeetingData#ofParticipant}. */
    public JsonMeetingData ofParticipant(String nick) {
        return new JsonMeetingData(data.ofParticipant(nick));
    }

    /** See {@link MeetingData#ofAllParticipants}. */
    public List<Map<String, @Nullable Object>> ofAllParticipants(BareJid room) {
        return data.ofAllParticipants(room).stream().map(JsonMeetingData::read).toList();
    }

    /** Returns the stored size of the object. */
    public int bytes(BareJid room) {
        return data.bytes(room);
    }

    /** Returns a copy of the meeting's JSON object, which the caller may modify. */
    public Map<String, @Nullable Object> get(BareJid room) {
        return read(data.get(room));
    }

    /**
     * Like {@link MeetingData#change(BareJid, MeetingData.Edit)}. {@code edit} modifies its argument, and may be called
     * more than once.
     */
    public CompletionStage<Boolean> change(BareJid room, Consumer<Map<String, @Nullable Object>> edit) {
        return data.change(room, now -> edited(now, edit));
    }

    /**
     * Applies an edit to the meeting's JSON object and commits it. If the edit modifies the object, {@code more} is
     * called to add further writes to the same atomic commit.
     */
    public CompletionStage<Boolean> change(
            BareJid room, Consumer<Map<String, @Nullable Object>> edit, Consumer<Change.Builder> more) {
        return data.change(room, now -> edited(now, edit), more);
    }

    /** Adds the write for an edit of the meeting's JSON object to {@code change}, which the caller commits. */
    public void change(Change.Builder change, BareJid room, Consumer<Map<String, @Nullable Object>> edit) {
        data.change(change, room, now -> edited(now, edit));
    }

    private static byte @Nullable [] edited(byte @Nullable [] now, Consumer<Map<String, @Nullable Object>> edit) {
        Map<String, @Nullable Object> object = read(now);
        edit.accept(object);
        byte[] after = object.isEmpty() ? null : Json.text(object).getBytes(StandardCharsets.UTF_8);
        return Arrays.equals(now, after) ? now : after;
    }

    static Map<String, @Nullable Object> read(byte @Nullable [] row) {
        Map<String, @Nullable Object> object = row == null ? null : Json.read(new String(row, StandardCharsets.UTF_8));
        return object == null ? new LinkedHashMap<>() : object;
    }
}
