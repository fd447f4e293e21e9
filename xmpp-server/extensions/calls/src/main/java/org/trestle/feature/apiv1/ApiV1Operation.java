package org.trestle.feature.apiv1;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.feature.turn.external.ExternalTurnServer;
import org.trestle.runtime.console.ConsoleCommand;

/** The operations of {@code /api/v1}. Routing, the OpenAPI document and the reference page are derived from them. */
public enum ApiV1Operation {
    LIST_SPACES("GET", "coSpaces", "lists the spaces; the filter matches the name, URIs and call ID", paging()),
    CREATE_SPACE("POST", "coSpaces", "adds a space", spaceFields(MeetingSpacesResource.REQUIRE_CALL_ID)),
    GET_SPACE("GET", "coSpaces/{id}", "shows a space; audit accounts do not receive its passcode and secret"),
    UPDATE_SPACE(
            "PUT",
            "coSpaces/{id}",
            "changes a space",
            spaceFields(MeetingSpacesResource.REQUIRE_CALL_ID, MeetingSpacesResource.REGENERATE_SECRET)),
    DELETE_SPACE("DELETE", "coSpaces/{id}", "deletes a space and ends its call"),

    LIST_ACCESS_METHODS(
            "GET",
            "coSpaces/{id}/accessMethods",
            "lists the further ways into a space; the filter matches the name, URI and call ID",
            paging()),
    CREATE_ACCESS_METHOD(
            "POST",
            "coSpaces/{id}/accessMethods",
            "adds a way into a space",
            AccessMethodsResource.fields(MeetingSpacesResource.REQUIRE_CALL_ID)),
    GET_ACCESS_METHOD(
            "GET",
            "coSpaces/{id}/accessMethods/{childId}",
            "shows an access method; audit accounts do not receive its passcode and secret"),
    UPDATE_ACCESS_METHOD(
            "PUT",
            "coSpaces/{id}/accessMethods/{childId}",
            "changes an access method",
            AccessMethodsResource.fields(
                    MeetingSpacesResource.REQUIRE_CALL_ID, MeetingSpacesResource.REGENERATE_SECRET)),
    DELETE_ACCESS_METHOD(
            "DELETE",
            "coSpaces/{id}/accessMethods/{childId}",
            "deletes an access method, and ends the admissions that came from it"),

    LIST_MEMBERS(
            "GET", "coSpaces/{id}/coSpaceUsers", "lists the members of a space; the filter matches the JID", paging()),
    ADD_MEMBER(
            "POST",
            "coSpaces/{id}/coSpaceUsers",
            "lets an account join without the passcode",
            List.of(SpaceAccessEditor.MEMBER_FIELD)),
    GET_MEMBER("GET", "coSpaces/{id}/coSpaceUsers/{childId}", "shows a member"),
    REMOVE_MEMBER("DELETE", "coSpaces/{id}/coSpaceUsers/{childId}", "ends a membership"),

    LIST_CALLS("GET", "calls", "lists the live calls; the filter matches the name", paging(CallsResource.SPACE_FILTER)),
    START_CALL(
            "POST",
            "calls",
            "starts the call in a space, or returns the location of its live call",
            List.of(CallsResource.SPACE, CallsResource.LOCKED)),
    GET_CALL("GET", "calls/{id}", "shows the duration, participant counts and lock of a call"),
    UPDATE_CALL("PUT", "calls/{id}", "locks or unlocks a call", List.of(CallsResource.LOCKED)),
    END_CALL("DELETE", "calls/{id}", "ends a call for all participants"),

    LIST_PARTICIPANTS(
            "GET",
            "participants",
            "lists the participants of all calls; the filter matches the name and JID",
            paging()),
    LIST_PARTICIPANTS_OF_CALL("GET", "calls/{id}/participants", "lists the participants of a call", paging()),
    UPDATE_ALL_PARTICIPANTS(
            "PUT",
            "calls/{id}/participants/*",
            "mutes all participants of a call",
            List.of(ParticipantsResource.MUTED)),
    GET_PARTICIPANT("GET", "participants/{id}", "shows a participant"),
    UPDATE_PARTICIPANT("PUT", "participants/{id}", "mutes a participant", List.of(ParticipantsResource.MUTED)),
    REMOVE_PARTICIPANT("DELETE", "participants/{id}", "removes a participant's account from the call"),

    LIST_CALL_LEGS(
            "GET",
            "callLegs",
            "lists the call legs, one per participant; the filter matches the name and JID",
            paging(ParticipantsResource.PARTICIPANT_FILTER)),
    LIST_CALL_LEGS_OF_CALL(
            "GET",
            "calls/{id}/callLegs",
            "lists the call legs of a call",
            paging(ParticipantsResource.PARTICIPANT_FILTER)),
    LIST_CALL_LEGS_OF_PARTICIPANT("GET", "participants/{id}/callLegs", "lists the call leg of a participant", paging()),
    GET_CALL_LEG("GET", "callLegs/{id}", "shows the duration, microphone and video of a call leg"),
    UPDATE_CALL_LEG("PUT", "callLegs/{id}", "mutes a participant", List.of(ParticipantsResource.MUTED)),
    REMOVE_CALL_LEG("DELETE", "callLegs/{id}", "removes a participant's account from the call"),

    LIST_WEB_BRIDGES("GET", "webBridges", "lists the one web bridge, which holds the guest policy", paging()),
    CREATE_WEB_BRIDGE("POST", "webBridges", "changes the guest policy and returns its location", policyFields()),
    GET_WEB_BRIDGE("GET", "webBridges/{id}", "shows the guest policy"),
    UPDATE_WEB_BRIDGE("PUT", "webBridges/{id}", "changes the guest policy", policyFields()),
    GET_WEB_BRIDGE_STATUS(
            "GET", "webBridges/{id}/status", "reports whether a call bridge that hosts spaces is connected"),

    LIST_TURN_SERVERS(
            "GET", "turnServers", "lists the external TURN servers; the filter matches the addresses", paging()),
    CREATE_TURN_SERVER(
            "POST", "turnServers", "adds an external TURN server; " + TurnServersResource.NO_SCOPE, turnServerFields()),
    GET_TURN_SERVER("GET", "turnServers/{id}", "shows an external TURN server without its password and secret"),
    UPDATE_TURN_SERVER(
            "PUT",
            "turnServers/{id}",
            "changes an external TURN server; " + TurnServersResource.NO_SCOPE,
            turnServerFields()),
    DELETE_TURN_SERVER("DELETE", "turnServers/{id}", "deletes an external TURN server"),
    GET_TURN_SERVER_STATUS("GET", "turnServers/{id}/status", "probes an external TURN server from this node"),

    GET_XMPP_CONFIGURATION("GET", "system/configuration/xmpp", "shows the domain and the name of the call bridge"),
    UPDATE_XMPP_CONFIGURATION(
            "PUT",
            "system/configuration/xmpp",
            "sets the first domain, and the name and secret of a call bridge",
            XmppConfigurationResource.FIELDS),
    POST_XMPP_CONFIGURATION(
            "POST", "system/configuration/xmpp", "is the same as PUT", XmppConfigurationResource.FIELDS),
    GET_STATUS("GET", "system/status", "shows this node's version and uptime, and the cluster's numbers of call legs"),
    LIST_ALARMS("GET", "system/alarms", "lists the alarms of all nodes; the filter matches the type", paging());

    /** The path segment that stands for the ID of an object. */
    static final String ID = "{id}";

    /** The path segment that stands for the ID of an object inside another. */
    static final String CHILD_ID = "{childId}";

    private static final int UNIFORM_PAGE_SIZE = 50;

    private final String method;
    private final String subPath;
    private final String summary;

    // Error Prone's warning about a mutable enum field is suppressed, because the constructor stores an unmodifiable
    // copy of the list.
    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> fields;

    ApiV1Operation(String method, String subPath, String summary) {
        this(method, subPath, summary, List.of());
    }

    ApiV1Operation(String method, String subPath, String summary, List<String> fields) {
        this.method = method;
        this.subPath = subPath;
        this.summary = summary;
        this.fields = List.copyOf(fields);
    }

    private static List<String> paging(String... filters) {
        return Stream.concat(Stream.of("filter", "offset", "limit"), Stream.of(filters))
                .toList();
    }

    private static List<String> spaceFields(String... flags) {
        return Stream.concat(
                        Arrays.stream(MeetingSpaceField.values())
                                .filter(MeetingSpaceField::isInApiV1)
                                .map(MeetingSpaceField::apiName),
                        Stream.of(flags))
                .toList();
    }

    private static List<String> policyFields() {
        return List.copyOf(GuestPolicy.DEFAULT.values().keySet());
    }

    private static List<String> turnServerFields() {
        return Arrays.stream(ExternalTurnServer.Field.values())
                .map(ExternalTurnServer.Field::apiName)
                .toList();
    }

    /**
     * Returns the operation that a request selects.
     *
     * @param segments the path segments after {@code /api/v1/}
     * @throws ApiV1Exception if the path is unknown or does not support the method
     */
    static ApiV1Operation of(String method, List<String> segments) throws ApiV1Exception {
        List<ApiV1Operation> onPath =
                Arrays.stream(values()).filter(each -> each.matches(segments)).toList();
        if (onPath.isEmpty()) {
            throw ApiV1Exception.missing(
                    "unrecognizedObject",
                    "Trestle does not have this resource; /api/openapi.json lists the supported ones");
        }
        return onPath.stream()
                .filter(each -> each.method.equals(method))
                .findFirst()
                // Published runbooks also change an object with POST.
                .or(() -> onPath.stream()
                        .filter(each -> method.equals("POST") && each.method.equals("PUT"))
                        .findFirst())
                .orElseThrow(() -> ApiV1Exception.wrongMethod(
                        method, onPath.stream().map(ApiV1Operation::method).collect(Collectors.joining(", "))));
    }

    /**
     * Returns whether the path segments match this operation. Case is ignored, because existing scripts write both
     * {@code coSpaces} and {@code cospaces}. Before an ID, the collection may be in the singular.
     */
    private boolean matches(List<String> segments) {
        List<String> pattern = List.of(subPath.split("/"));
        if (pattern.size() != segments.size()) {
            return false;
        }
        for (int i = 0; i < pattern.size(); i++) {
            boolean singular = i == 0 && subPath.contains(ID) && pattern.get(0).equalsIgnoreCase(segments.get(0) + "s");
            if (!pattern.get(i).startsWith("{") && !singular && !pattern.get(i).equalsIgnoreCase(segments.get(i))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the permission that a request with this HTTP method requires. */
    static ConsoleCommand.Permission permission(String method) {
        return method.equals("GET") ? ConsoleCommand.Permission.LOOK : ConsoleCommand.Permission.CHANGE;
    }

    boolean isList() {
        return fields.contains("offset");
    }

    /**
     * Returns the default and maximum number of items in a response.
     *
     * @param cisco whether to use the sizes of Cisco Meeting Server, by which many scripts advance their offset
     */
    int pageSize(boolean cisco) {
        if (!cisco) {
            return UNIFORM_PAGE_SIZE;
        }
        return switch (this) {
            case LIST_SPACES, LIST_MEMBERS -> 20;
            case LIST_CALLS, LIST_PARTICIPANTS, LIST_PARTICIPANTS_OF_CALL, LIST_CALL_LEGS, LIST_CALL_LEGS_OF_CALL -> 10;
            default -> UNIFORM_PAGE_SIZE;
        };
    }

    public String method() {
        return method;
    }

    /** Returns the absolute path, in which {@code {id}} stands for the ID of an object. */
    public String path() {
        return ApiV1Route.PREFIX + subPath;
    }

    public String summary() {
        return summary;
    }

    /** Returns the names of the query parameters of a GET, or of the form fields of a POST or PUT. */
    public List<String> fields() {
        return fields;
    }
}
