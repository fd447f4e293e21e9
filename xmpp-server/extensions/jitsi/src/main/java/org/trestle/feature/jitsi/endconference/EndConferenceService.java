package org.trestle.feature.jitsi.endconference;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.ParticipantServiceRequest;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;

/** Destroys the meeting room on a moderator's request. All occupants receive the reason. */
public final class EndConferenceService implements JitsiService {
    private static final String TYPE = "end_conference";

    private @Nullable JitsiServiceContext meetings;

    @Override
    public String label() {
        return "endconference";
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public void start(JitsiServiceContext all) {
        meetings = all;
    }

    @Override
    public void handle(ParticipantServiceRequest request) {
        if (!request.element().name().equals(TYPE)) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "expected " + TYPE));
        } else if (Objects.requireNonNull(meetings)
                        .installations()
                        .ofMeetings(request.room().domain())
                == null) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "return to the main room to end the meeting"));
        } else if (request.requireModerator()) {
            request.reportFailure(Objects.requireNonNull(meetings)
                    .rooms()
                    .destroy(request.room(), "The meeting has been terminated", null));
        }
    }
}
