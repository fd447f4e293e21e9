package org.trestle.feature.jitsi.filesharing;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.feature.jitsi.permissions.PermissionsService;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Stores the metadata of the files that are shared in a meeting, by file ID. It also records which participant made the
 * last change, so that every node can omit that participant when it announces the change.
 */
public final class FileSharingService implements JitsiService {
    private static final String TYPE = "file-sharing";
    private static final String FILES = "files";
    private static final String ID = "fileId";
    private static final String BY = "by";

    /** The maximum length of the metadata of one file. */
    private static final int MAX_FILE_CHARS = 4000;

    private final PermissionsService permissions;
    private @Nullable JitsiServiceContext meetings;
    private @Nullable JsonMeetingData data;

    public FileSharingService(PermissionsService permissions) {
        this.permissions = permissions;
    }

    @Override
    public String label() {
        return "filesharing";
    }

    @Override
    public String type() {
        return TYPE;
    }

    /** A client cannot use the file server without a token. */
    @Override
    public boolean isAnnounced(JitsiInstallation installation) {
        return FileTokenKey.of(Objects.requireNonNull(meetings).tables(), installation.domain()) != null;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
        all.issueCredentials(FileTokenIssuer.SERVICE_TYPE, new FileTokenIssuer(all, permissions));
        data = all.json(FILES, this::changed);
        all.rooms().listen(new RoomListener() {
            @Override
            public void onJoined(BareJid room, Occupant occupant, boolean isHere) {
                if (isHere) {
                    sendState(room, occupant);
                }
            }
        });
    }

    private JsonMeetingData data() {
        return Objects.requireNonNull(data);
    }

    private static Map<String, @Nullable Object> files(Map<String, @Nullable Object> stored) {
        return stored.get(FILES) instanceof Map<?, ?> all ? Json.of(all) : Json.of();
    }

    private void sendState(BareJid room, Occupant newcomer) {
        Map<String, @Nullable Object> files = files(data().get(room));
        if (!files.isEmpty()) {
            send(room, newcomer::equals, Json.of("type", TYPE, "event", "list", FILES, files));
        }
    }

    private void changed(BareJid room, Map<String, @Nullable Object> before, Map<String, @Nullable Object> after) {
        if (!(after.get(BY) instanceof String by)) {
            return; // There is nothing to announce: the file list was deleted because the meeting has ended.
        }
        Predicate<Occupant> others = each -> !each.nick().equals(by);
        Map<String, @Nullable Object> gone = files(before);
        files(after).forEach((id, file) -> {
            if (file != null && !file.equals(gone.remove(id))) {
                send(room, others, Json.of("type", TYPE, "event", "add", "file", file));
            }
        });
        gone.keySet().forEach(id -> send(room, others, Json.of("type", TYPE, "event", "remove", ID, id)));
    }

    private void send(BareJid room, Predicate<Occupant> recipients, Map<String, @Nullable Object> notice) {
        Objects.requireNonNull(meetings)
                .send(
                        this,
                        room,
                        recipients.and(each -> !each.nick().equals(JitsiProtocolConstants.FOCUS_NICK)),
                        JsonMessage.of(notice));
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        Element element = request.element();
        String action = element.is(TYPE, JitsiProtocolConstants.NAMESPACE) ? element.attribute("type") : null;
        String id = element.attribute(ID);
        StanzaError error = permissions.check(request.room(), request.sender(), PermissionsService.FILES);
        if (error != null) {
            request.refuse(error);
        } else if ("add".equals(action)) {
            add(request);
        } else if ("remove".equals(action) && id != null) {
            change(request, files -> files.remove(id));
        } else {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE + ": add, or remove with a " + ID));
        }
    }

    private void add(ParticipantServiceRequest request) {
        String text = request.element().text();
        Map<String, @Nullable Object> file = text.length() <= MAX_FILE_CHARS ? Json.read(text) : null;
        if (file == null || !(file.get(ID) instanceof String id)) {
            request.refuse(StanzaError.of(
                    Condition.BAD_REQUEST, "expected JSON of at most " + MAX_FILE_CHARS + " characters with a " + ID));
            return;
        }
        // Drop nested objects and arrays. The file's metadata is stored inside the meeting's file list, where they
        // could exceed the JSON parser's depth limit.
        file.values().removeIf(each -> each instanceof Map || each instanceof List);
        Occupant author = request.sender();
        file.put("authorParticipantId", author.nick());
        file.put("authorParticipantJid", author.jid().toString());
        file.put("authorParticipantName", JitsiProtocolConstants.displayName(author));
        file.put("conferenceFullName", request.room().toString());
        change(request, files -> files.put(id, file));
    }

    private void change(ParticipantServiceRequest request, Consumer<Map<String, @Nullable Object>> edit) {
        request.reportFailure(data().chargedTo(request).change(request.room(), stored -> {
            Map<String, @Nullable Object> files = files(stored);
            edit.accept(files);
            stored.put(FILES, files);
            stored.put(BY, request.sender().nick());
        }));
    }
}
