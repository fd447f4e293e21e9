package org.trestle.feature.apiv1;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.ParticipantControl;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code participants} and {@code callLegs} resources. A participant has exactly one call leg, whose ID changes if the
 * participant drops out and returns.
 */
final class ParticipantsResource {
    static final String MUTED = "rxAudioMute";
    static final String PARTICIPANT_FILTER = "participantFilter";

    private static final Set<String> UNSUPPORTED = Set.of(
            "txAudioMute",
            "rxVideoMute",
            "txVideoMute",
            "callLegProfile",
            "chosenLayout",
            "defaultLayout",
            "layout",
            "importance",
            "nameLabelOverride");

    private final MeetingSpaceAndCallStores services;
    private final CallsResource calls;
    private final ParticipantControl control;

    record Participant(LiveCall call, LiveCall.Member member) {
        String id() {
            return call.participantId(member);
        }

        String callLeg() {
            return call.connectionId(member);
        }

        String searchText() {
            return member.name() + "\n" + member.account();
        }
    }

    ParticipantsResource(MeetingSpaceAndCallStores services, CallsResource calls, ParticipantControl control) {
        this.services = services;
        this.calls = calls;
        this.control = control;
    }

    List<Participant> all() {
        return services.calls().list().stream()
                .flatMap(call -> of(call).stream())
                .toList();
    }

    List<Participant> inCall(ApiV1Request request) throws ApiV1Exception {
        return of(calls.existing(request));
    }

    private static List<Participant> of(LiveCall call) {
        return call.members().stream()
                .map(member -> new Participant(call, member))
                .toList();
    }

    Participant byId(ApiV1Request request) throws ApiV1Exception {
        return find(request, Participant::id, "participantDoesNotExist", "participant");
    }

    Participant byCallLeg(ApiV1Request request) throws ApiV1Exception {
        return find(request, Participant::callLeg, "callLegDoesNotExist", "call leg");
    }

    private Participant find(ApiV1Request request, Function<Participant, String> id, String error, String subject)
            throws ApiV1Exception {
        return all().stream()
                .filter(each -> id.apply(each).equals(request.uuid()))
                .findFirst()
                .orElseThrow(() -> ApiV1Exception.missing(error, "no live call has a " + subject + " with this ID"));
    }

    HttpRouteResponse list(ApiV1Request request, List<Participant> participants) throws ApiV1Exception {
        return XmlResponses.ok(request.list(
                "participants",
                participants,
                Participant::searchText,
                each -> summary(each).build()));
    }

    HttpRouteResponse listCallLegs(ApiV1Request request, List<Participant> participants) throws ApiV1Exception {
        return XmlResponses.ok(request.list(
                "callLegs",
                participants.stream()
                        .filter(each -> request.passes(PARTICIPANT_FILTER, each.id()))
                        .toList(),
                Participant::searchText,
                each -> callLegSummary(each).build()));
    }

    HttpRouteResponse get(Participant participant) {
        return XmlResponses.ok(summary(participant)
                .child("uri", participant.member().account())
                .child("numCallLegs", "1")
                .child(status(participant)));
    }

    HttpRouteResponse getCallLeg(Participant participant) {
        LiveCall.Connection connection = participant.member().connection();
        Element.Builder configuration = XmlResponses.of("configuration");
        if (connection.isReported()) {
            configuration
                    .child(MUTED, Boolean.toString(!connection.audio()))
                    .child("rxVideoMute", Boolean.toString(!connection.video()));
        }
        return XmlResponses.ok(callLegSummary(participant)
                .child("direction", "incoming")
                .child(configuration.build())
                .child(status(participant)));
    }

    HttpRouteResponse update(ApiV1Request request, List<Participant> participants)
            throws ApiV1Exception, ConsoleException {
        request.fields(UNSUPPORTED);
        Optional<Boolean> muted = request.flag(MUTED);
        if (muted.orElse(false)) {
            Await.appliedEverywhere(
                    services.cluster(),
                    CompletableFuture.allOf(participants.stream()
                            .map(each ->
                                    control.mute(each.call(), each.member()).toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new)));
        } else if (muted.isPresent()
                && !participants.stream()
                        .allMatch(each -> each.member().connection().audio())) {
            throw ApiV1Exception.parameter(
                    MUTED, "valueInvalid", "only participants themselves can turn their microphones on");
        }
        return XmlResponses.done();
    }

    HttpRouteResponse remove(Participant participant) throws ConsoleException {
        Await.appliedEverywhere(services.cluster(), control.remove(participant.call(), participant.member()));
        return XmlResponses.done();
    }

    private Element status(Participant participant) {
        Duration stay = Duration.between(
                participant.member().connection().joined(), services.clock().instant());
        return XmlResponses.of("status")
                .child("state", "connected")
                .child("durationSeconds", Long.toString(Math.max(0, stay.toSeconds())))
                .build();
    }

    private static Element.Builder summary(Participant participant) {
        return XmlResponses.of("participant")
                .attribute("id", participant.id())
                .child("name", participant.member().name())
                .child("call", participant.call().id());
    }

    private static Element.Builder callLegSummary(Participant participant) {
        return XmlResponses.of("callLeg")
                .attribute("id", participant.callLeg())
                .child("name", participant.member().name())
                .child("remoteParty", participant.member().account())
                .child("call", participant.call().id());
    }
}
