package org.trestle.feature.apiv1;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code calls} resource, which shows and controls the live calls in spaces. */
final class CallsResource {
    static final String SPACE = "coSpace";
    static final String SPACE_FILTER = "coSpaceFilter";
    static final String LOCKED = "locked";
    static final String MISSING = "callDoesNotExist";

    private static final String NAME = "calls";

    private final MeetingSpaceAndCallStores services;

    CallsResource(MeetingSpaceAndCallStores services) {
        this.services = services;
    }

    HttpRouteResponse list(ApiV1Request request) throws ApiV1Exception {
        List<LiveCall> calls = services.calls().list().stream()
                .filter(call -> request.passes(SPACE_FILTER, call.space()))
                .toList();
        return XmlResponses.ok(request.list(
                NAME,
                calls,
                call -> name(call, request),
                call -> summary(call, request).build()));
    }

    HttpRouteResponse start(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        String space = request.fields(Set.of()).getOrDefault(SPACE, "").strip().toLowerCase(Locale.ROOT);
        Optional<Boolean> locked = request.flag(LOCKED);
        if (space.isEmpty()) {
            throw ApiV1Exception.parameter(SPACE, "valueMissing", "a call requires the ID of its space");
        }
        if (services.spaces().find(space) == null) {
            throw ApiV1Exception.of(
                    HttpResponseStatus.BAD_REQUEST,
                    MeetingSpacesResource.MISSING,
                    "there is no space with this ID; GET /api/v1/coSpaces lists the IDs");
        }
        LiveCall call =
                Await.appliedEverywhere(services.cluster(), services.calls().start(space));
        lock(call, locked);
        return XmlResponses.created(NAME, call.id());
    }

    /**
     * Returns the details of a call. The number of call legs equals the number of participants, and no participant is
     * remote, because one bridge hosts the whole call.
     */
    HttpRouteResponse get(ApiV1Request request) throws ApiV1Exception {
        LiveCall call = existing(request);
        long seconds =
                Duration.between(call.started(), services.clock().instant()).toSeconds();
        String participants = Integer.toString(call.members().size());
        return XmlResponses.ok(summary(call, request)
                .child("durationSeconds", Long.toString(Math.max(0, seconds)))
                .child("numCallLegs", participants)
                .child("maxCallLegs", Integer.toString(call.peak()))
                .child("numParticipantsLocal", participants)
                .child("numParticipantsRemote", "0")
                .child(LOCKED, Boolean.toString(call.locked())));
    }

    HttpRouteResponse update(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        LiveCall call = existing(request);
        request.fields(Set.of());
        lock(call, request.flag(LOCKED));
        return XmlResponses.done();
    }

    HttpRouteResponse end(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        Await.appliedEverywhere(services.cluster(), services.calls().end(existing(request)));
        return XmlResponses.done();
    }

    private void lock(LiveCall call, Optional<Boolean> locked) throws ConsoleException {
        if (locked.isPresent()) {
            Await.appliedEverywhere(services.cluster(), services.calls().lock(call, locked.get()));
        }
    }

    LiveCall existing(ApiV1Request request) throws ApiV1Exception {
        LiveCall call = services.calls().find(request.uuid());
        if (call == null) {
            throw ApiV1Exception.missing(MISSING, "there is no live call with this ID");
        }
        return call;
    }

    /**
     * Returns the name of the call's space. The name is empty if the space has been deleted and the bridge has not yet
     * ended the call.
     */
    private String name(LiveCall call, ApiV1Request request) {
        MeetingSpace space = services.spaces().find(call.space());
        return space == null ? "" : space.shownTo(request.maySeeSecrets()).displayName();
    }

    /**
     * Builds the summary of a call. The API's {@code callCorrelator} identifies a call across bridges; the call's ID
     * already does that, so it is used for both.
     */
    private Element.Builder summary(LiveCall call, ApiV1Request request) {
        return XmlResponses.of("call")
                .attribute("id", call.id())
                .child("name", name(call, request))
                .child(SPACE, call.space())
                .child("callCorrelator", call.id());
    }
}
