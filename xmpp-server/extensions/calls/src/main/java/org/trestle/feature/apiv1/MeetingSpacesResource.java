package org.trestle.feature.apiv1;

import java.net.URI;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code coSpaces} resource, which manages spaces. */
final class MeetingSpacesResource {
    static final String REQUIRE_CALL_ID = "requireCallId";
    static final String REGENERATE_SECRET = "regenerateSecret";
    static final String MISSING = "coSpaceDoesNotExist";

    private static final String NAME = "coSpaces";

    /**
     * The Cisco Meeting Server fields that Trestle does not support. A value in one of them is refused rather than
     * ignored, because it can imply access rules that would not be enforced.
     */
    private static final Set<String> UNSUPPORTED =
            Set.of("tenant", "callProfile", "callLegProfile", "callBrandingProfile");

    /** The fields that a list shows and that its filter searches. */
    private static final List<MeetingSpaceField> LISTED = List.of(
            MeetingSpaceField.NAME, MeetingSpaceField.URI, MeetingSpaceField.SECONDARY_URI, MeetingSpaceField.CALL_ID);

    private final MeetingSpaceAndCallStores services;

    MeetingSpacesResource(MeetingSpaceAndCallStores services) {
        this.services = services;
    }

    HttpRouteResponse list(ApiV1Request request) throws ApiV1Exception {
        return XmlResponses.ok(request.list(
                NAME,
                services.spaces().list().stream()
                        .map(space -> space.shownTo(request.maySeeSecrets()))
                        .toList(),
                MeetingSpacesResource::searchText,
                space -> summary(space).build()));
    }

    HttpRouteResponse create(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        Map<MeetingSpaceField, String> values = values(request);
        values.put(MeetingSpaceField.BOOKED, "true");
        MeetingSpace space =
                Await.appliedEverywhere(services.cluster(), services.spaces().add(values, generate(request)));
        return XmlResponses.created(NAME, space.id());
    }

    HttpRouteResponse get(ApiV1Request request) throws ApiV1Exception {
        MeetingSpace space = existing(request);
        Element.Builder element = summary(space);
        for (MeetingSpaceField field : MeetingSpaceField.values()) {
            String value = switch (field) {
                // The name, URIs and call ID are skipped, because summary() has already added them.
                case NAME, URI, SECONDARY_URI, CALL_ID -> null;
                case WAITING_ROOM, ADMIT_USERS, PERSONAL, BOOKED, OWNER_GROUP -> null;
                case PASSCODE, SECRET -> request.maySeeSecrets() ? space.get(field) : null;
                case NON_MEMBER_ACCESS -> Boolean.toString(space.admitsNonMembers());
                case OWNER_JID, CDR_TAG, DEFAULT_LAYOUT -> space.get(field);
            };
            if (value != null) {
                element.child(field.apiName(), value);
            }
        }
        return XmlResponses.ok(element);
    }

    HttpRouteResponse update(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        String id = existing(request).id();
        Map<MeetingSpaceField, String> changes = values(request);
        Await.appliedEverywhere(services.cluster(), services.spaces().change(id, changes, generate(request)));
        return XmlResponses.done();
    }

    HttpRouteResponse delete(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        Await.appliedEverywhere(
                services.cluster(), services.spaces().delete(existing(request).id()));
        return XmlResponses.done();
    }

    MeetingSpace existing(ApiV1Request request) throws ApiV1Exception {
        MeetingSpace space = services.spaces().find(request.uuid());
        if (space == null) {
            throw ApiV1Exception.missing(MISSING, "there is no space with this ID");
        }
        return space.shownTo(request.maySeeSecrets());
    }

    private static Map<MeetingSpaceField, String> values(ApiV1Request request) throws ApiV1Exception {
        return values(request.fields(UNSUPPORTED));
    }

    static Map<MeetingSpaceField, String> values(Map<String, String> form) {
        Map<MeetingSpaceField, String> values = new EnumMap<>(MeetingSpaceField.class);
        form.forEach((name, value) -> {
            MeetingSpaceField field = MeetingSpaceField.of(name);
            if (field != null && field.isInApiV1()) {
                values.put(field, value);
            }
        });
        return values;
    }

    static Generate generate(ApiV1Request request) throws ApiV1Exception {
        boolean newSecret = request.flag(REGENERATE_SECRET).orElse(false);
        if (newSecret
                && !request.form()
                        .getOrDefault(MeetingSpaceField.SECRET.apiName(), "")
                        .isBlank()) {
            throw ApiV1Exception.parameter(
                    REGENERATE_SECRET, "valueInvalid", "send either a secret or regenerateSecret=true, not both");
        }
        return new Generate(request.flag(REQUIRE_CALL_ID).orElse(false), newSecret);
    }

    private static String searchText(MeetingSpace space) {
        return LISTED.stream().map(space::get).filter(Objects::nonNull).collect(Collectors.joining("\n"));
    }

    /**
     * Builds the list entry for a space. The name element is included even if it is empty, because scripts pair the
     * names and IDs in a list by position.
     */
    private static Element.Builder summary(MeetingSpace space) {
        Element.Builder element = XmlResponses.of("coSpace")
                .attribute("id", space.id())
                .child(MeetingSpaceField.NAME.apiName(), space.values().getOrDefault(MeetingSpaceField.NAME, ""))
                .child("autoGenerated", "false");
        for (MeetingSpaceField field : LISTED) {
            String value = space.get(field);
            if (field != MeetingSpaceField.NAME && value != null) {
                element.child(field.apiName(), value);
            }
        }
        return element;
    }
}
