package org.trestle.feature.apiv1;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.space.AccessMethod;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code accessMethods} of a space. */
final class AccessMethodsResource {
    private static final String NAME = "accessMethods";
    private static final String SCOPE = "scope";
    private static final List<String> SCOPES = List.of("", "public", "private", "member", "directory");
    private static final Set<String> UNSUPPORTED = Set.of("callLegProfile", "importance");
    private static final List<MeetingSpaceField> LISTED =
            List.of(MeetingSpaceField.NAME, MeetingSpaceField.URI, MeetingSpaceField.CALL_ID);

    private final MeetingSpaceAndCallStores services;
    private final MeetingSpacesResource spaces;

    AccessMethodsResource(MeetingSpaceAndCallStores services, MeetingSpacesResource spaces) {
        this.services = services;
        this.spaces = spaces;
    }

    static List<String> fields(String... flags) {
        return Stream.of(
                        AccessMethod.FIELDS.stream().map(MeetingSpaceField::apiName),
                        Stream.of(SCOPE),
                        Stream.of(flags))
                .flatMap(names -> names)
                .toList();
    }

    HttpRouteResponse list(ApiV1Request request) throws ApiV1Exception {
        return XmlResponses.ok(request.list(
                NAME,
                spaces.existing(request).accessMethods(),
                method -> LISTED.stream()
                        .map(method::get)
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining("\n")),
                method -> builder(request, method).build()));
    }

    HttpRouteResponse create(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        String space = spaces.existing(request).id();
        Map<String, String> form = request.fields(UNSUPPORTED);
        AccessMethod method = Await.appliedEverywhere(
                services.cluster(),
                services.access()
                        .addMethod(
                                space,
                                MeetingSpacesResource.values(form),
                                Objects.requireNonNullElse(scope(form), ""),
                                MeetingSpacesResource.generate(request)));
        return XmlResponses.created("coSpaces/" + space + "/" + NAME, method.id());
    }

    HttpRouteResponse get(ApiV1Request request) throws ApiV1Exception {
        return XmlResponses.ok(builder(request, existing(request)));
    }

    HttpRouteResponse update(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        String id = existing(request).id();
        Map<String, String> form = request.fields(UNSUPPORTED);
        Await.appliedEverywhere(
                services.cluster(),
                services.access()
                        .changeMethod(
                                request.uuid(),
                                id,
                                MeetingSpacesResource.values(form),
                                scope(form),
                                MeetingSpacesResource.generate(request)));
        return XmlResponses.done();
    }

    HttpRouteResponse delete(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        Await.appliedEverywhere(
                services.cluster(),
                services.access().deleteMethod(request.uuid(), existing(request).id()));
        return XmlResponses.done();
    }

    private AccessMethod existing(ApiV1Request request) throws ApiV1Exception {
        AccessMethod method = spaces.existing(request).accessMethod(request.childUuid());
        if (method == null) {
            throw ApiV1Exception.missing("accessMethodDoesNotExist", "the space has no access method with this ID");
        }
        return method;
    }

    private static @Nullable String scope(Map<String, String> form) throws ApiV1Exception {
        String typed = form.get(SCOPE);
        String scope = typed == null ? null : typed.strip().toLowerCase(Locale.ROOT);
        if (scope != null && !SCOPES.contains(scope)) {
            throw ApiV1Exception.parameter(
                    SCOPE, "valueInvalid", "the value must be public, private, member or directory");
        }
        return scope;
    }

    private static Element.Builder builder(ApiV1Request request, AccessMethod method) {
        Element.Builder element = XmlResponses.of("accessMethod").attribute("id", method.id());
        for (MeetingSpaceField field : request.maySeeSecrets() ? AccessMethod.FIELDS : LISTED) {
            String value = method.get(field);
            if (value != null) {
                element.child(field.apiName(), value);
            }
        }
        return method.scope().isEmpty() ? element : element.child(SCOPE, method.scope());
    }
}
