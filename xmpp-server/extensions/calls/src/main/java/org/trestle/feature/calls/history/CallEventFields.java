package org.trestle.feature.calls.history;

import com.google.common.base.Strings;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/** The fields of an event in the webhook's requests, and of a record in the output of commands. */
final class CallEventFields {
    static final OutputFields<CallEvent> CALL = OutputFields.of(fields -> fields.with(
                    "Space", "name", OutputSchema.TEXT, event -> event.space().name())
            .with("Call", "call", OutputSchema.TEXT, CallEvent::call)
            .with("space", OutputSchema.TEXT, event -> event.space().id())
            .optional(
                    "Call ID",
                    "callId",
                    OutputSchema.TEXT,
                    event -> Strings.emptyToNull(event.space().callId()))
            .optional(
                    "Tag",
                    "cdrTag",
                    OutputSchema.TEXT,
                    event -> Strings.emptyToNull(event.space().tag()))
            .with("bridge", OutputSchema.TEXT, CallEvent::bridge)
            .with("Started", "started", OutputSchema.TEXT, event -> seconds(event.began()))
            .optional("ended", OutputSchema.TEXT, event -> event.isEnd() ? seconds(event.time()) : null)
            .optional("Duration", "durationSeconds", duration(), CallEventFields::durationOf)
            .optional(
                    "Most participants",
                    "peakParticipants",
                    OutputSchema.NUMBER,
                    event -> event.isEnd() ? event.peak() : null)
            .optional(
                    "Reason",
                    "reason",
                    OutputSchema.TEXT,
                    event -> event.interrupted() ? CallEvent.INTERRUPTED : null));

    static final OutputFields<CallEvent> PARTICIPANT = OutputFields.of(fields -> fields.with(
                    "Participant",
                    "participantName",
                    OutputSchema.TEXT,
                    event -> participant(event).name())
            .with(
                    "Account",
                    "account",
                    OutputSchema.TEXT,
                    event -> participant(event).account())
            .with("owner", OutputSchema.FLAG, event -> participant(event).owner())
            .with("participant", OutputSchema.TEXT, event -> participant(event).id())
            .with("callLeg", OutputSchema.TEXT, event -> participant(event).connection())
            .with("call", OutputSchema.TEXT, CallEvent::call)
            .with("space", OutputSchema.TEXT, event -> event.space().id())
            .with("name", OutputSchema.TEXT, event -> event.space().name())
            .optional(
                    "cdrTag",
                    OutputSchema.TEXT,
                    event -> Strings.emptyToNull(event.space().tag()))
            .with("Joined", "joined", OutputSchema.TEXT, event -> seconds(event.began()))
            .optional("left", OutputSchema.TEXT, event -> event.isEnd() ? seconds(event.time()) : null)
            .optional("Duration", "durationSeconds", duration(), CallEventFields::durationOf)
            .optional(
                    "Reason",
                    "reason",
                    OutputSchema.TEXT,
                    event -> Strings.emptyToNull(participant(event).reason())));

    static final OutputFields<CallEvent> EVENT =
            OutputFields.of(fields -> fields.with("id", OutputSchema.TEXT, CallEvent::id)
                    .with("type", OutputSchema.TEXT, event -> event.type().jsonName())
                    .with("time", OutputSchema.TEXT, CallEvent::time)
                    .optional("call", CALL, event -> event.participant() == null ? event : null)
                    .optional("participant", PARTICIPANT, event -> event.participant() == null ? null : event));

    private CallEventFields() {}

    static CallEvent.Participant participant(CallEvent event) {
        return Objects.requireNonNull(event.participant());
    }

    static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    private static OutputSchema<Integer> duration() {
        return OutputSchema.numberAs(seconds -> DurationText.format(Duration.ofSeconds(seconds)));
    }

    private static @Nullable Integer durationOf(CallEvent event) {
        return event.isEnd() ? Integer.valueOf((int) event.durationSeconds()) : null;
    }
}
