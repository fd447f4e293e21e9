package org.trestle.xmpp.feature.jitsi.filesharing;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Jitsi;
import org.trestle.xmpp.feature.jitsi.JitsiService;
import org.trestle.xmpp.feature.jitsi.Json;
import org.trestle.xmpp.feature.jitsi.JsonData;
import org.trestle.xmpp.feature.jitsi.MeetingRequest;
import org.trestle.xmpp.feature.jitsi.Meetings;
import org.trestle.xmpp.feature.jitsi.permissions.Permissions;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomListener;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * Stores the metadata of shared files by file ID. It also stores which participant made the last change, because that
 * client needs no notification.
 */
public final class FileSharing implements JitsiService {
    private static final String TYPE = "file-sharing";
    private static final String FILES = "files";
    private static final String ID = "fileId";
    private static final String BY = "by";

    /** The maximum length of the metadata of one file. */
    private static final int MOST_CHARS = 4000;

    private @Nullable Meetings meetings;
    private @Nullable JsonData data;

    @Override
    public String label() {
        return "filesharing";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public void begin(Meetings all) {
        meetings = all;
        data = all.json(FILES, this::changed);
        all.rooms().listen(new RoomListener() {
            @Override
            public void came(BareJid room, Occupant who, boolean isHere) {
                if (isHere) {
                    greet(room, who);
                }
            }
        });
    }

    private JsonData data() {
        return Objects.requireNonNull(data);
    }

    private static Map<String, @Nullable Object> files(Map<String, @Nullable Object> kept) {
        return kept.get(FILES) instanceof Map<?, ?> all ? Json.of(all) : Json.of();
    }

    private void greet(BareJid room, Occupant newcomer) {
        Map<String, @Nullable Object> files = files(data().get(room));
        if (!files.isEmpty()) {
            tell(room, newcomer::equals, Json.of("type", TYPE, "event", "list", FILES, files));
        }
    }

    private void changed(BareJid room, Map<String, @Nullable Object> before, Map<String, @Nullable Object> after) {
        if (!(after.get(BY) instanceof String by)) {
            return; // The meeting has ended.
        }
        Predicate<Occupant> others = each -> !each.nick().equals(by);
        Map<String, @Nullable Object> gone = files(before);
        files(after).forEach((id, file) -> {
            if (file != null && !file.equals(gone.remove(id))) {
                tell(room, others, Json.of("type", TYPE, "event", "add", "file", file));
            }
        });
        gone.keySet().forEach(id -> tell(room, others, Json.of("type", TYPE, "event", "remove", ID, id)));
    }

    private void tell(BareJid room, Predicate<Occupant> whom, Map<String, @Nullable Object> notice) {
        Objects.requireNonNull(meetings)
                .tell(this, room, whom.and(each -> !each.nick().equals(Jitsi.FOCUS_NICK)), Json.message(notice));
    }

    @Override
    public void take(MeetingRequest request) {
        Element element = request.element();
        String action = element.is(TYPE, Jitsi.NAMESPACE) ? element.attribute("type") : null;
        String id = element.attribute(ID);
        StanzaError objection = Permissions.objection(request.sender(), Permissions.FILES);
        if (objection != null) {
            request.refuse(objection);
        } else if ("add".equals(action)) {
            add(request);
        } else if ("remove".equals(action) && id != null) {
            change(request, files -> files.remove(id));
        } else {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE + ": add, or remove with a " + ID));
        }
    }

    private void add(MeetingRequest request) {
        String text = request.element().text();
        Map<String, @Nullable Object> file = text.length() <= MOST_CHARS ? Json.read(text) : null;
        if (file == null || !(file.get(ID) instanceof String id)) {
            request.refuse(StanzaError.of(
                    Condition.BAD_REQUEST, "expected JSON of at most " + MOST_CHARS + " characters with a " + ID));
            return;
        }
        // Nested values could exceed the depth limit when they are parsed as part of the list.
        file.values().removeIf(each -> each instanceof Map || each instanceof List);
        Occupant author = request.sender();
        file.put("authorParticipantId", author.nick());
        file.put("authorParticipantJid", author.jid().toString());
        file.put("authorParticipantName", Jitsi.name(author));
        file.put("conferenceFullName", request.room().toString());
        change(request, files -> files.put(id, file));
    }

    private void change(MeetingRequest request, Consumer<Map<String, @Nullable Object>> edit) {
        request.awaits(data().by(request).change(request.room(), kept -> {
            Map<String, @Nullable Object> files = files(kept);
            edit.accept(files);
            kept.put(FILES, files);
            kept.put(BY, request.sender().nick());
        }));
    }
}
