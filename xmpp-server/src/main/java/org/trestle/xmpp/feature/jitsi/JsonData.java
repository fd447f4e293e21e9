package org.trestle.xmpp.feature.jitsi;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.jid.BareJid;

/** What one service keeps of each meeting, as a JSON object: without members there is no row. Any thread. */
public final class JsonData {

    /** Told of each change on each node, in the order of the log, on the thread that applies it. */
    @FunctionalInterface
    public interface Listener {
        void changed(BareJid room, Map<String, @Nullable Object> before, Map<String, @Nullable Object> after);
    }

    private final MeetingData data;

    JsonData(MeetingData data) {
        this.data = data;
    }

    /** See {@link MeetingData#by}. */
    public JsonData by(MeetingRequest request) {
        return new JsonData(data.by(request));
    }

    /** A copy, which the caller may change. */
    public Map<String, @Nullable Object> get(BareJid room) {
        return read(data.get(room));
    }

    /** As {@link MeetingData#change(BareJid, MeetingData.Edit)}: {@code edit} changes what it is given, perhaps more than once. */
    public CompletionStage<Boolean> change(BareJid room, Consumer<Map<String, @Nullable Object>> edit) {
        return data.change(room, now -> edited(now, edit));
    }

    /** The same; {@code more} adds what is written with it, when something is. */
    public CompletionStage<Boolean> change(
            BareJid room, Consumer<Map<String, @Nullable Object>> edit, Consumer<Change.Builder> more) {
        return data.change(room, now -> edited(now, edit), more);
    }

    /** The same as a part of something else that is written. */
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
