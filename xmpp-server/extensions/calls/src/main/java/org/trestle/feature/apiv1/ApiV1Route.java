package org.trestle.feature.apiv1;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.web.api.CommandRoute;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.admin.web.login.AdminPrincipal;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.live.ParticipantControl;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.StateReadGuard;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Serves {@code /api/v1/…} to administrators. */
public final class ApiV1Route implements HttpRoute {
    static final String PREFIX = "/api/v1/";

    private static final Logger log = LoggerFactory.getLogger(ApiV1Route.class);
    private static final int MAX_BODY_BYTES = 65_536;

    private static final Pattern PATHS = Pattern.compile("(?is)/+api/+v1(/.*)?");

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final AdminAuthenticator administrators;
    private final WebCommandExecutor executor;
    private final MeetingSpacesResource spaces;
    private final AccessMethodsResource accessMethods;
    private final SpaceMembersResource members;
    private final CallsResource calls;
    private final ParticipantsResource participants;
    private final SystemStatusResource status;
    private final CiscoWebBridgesResource webBridges;
    private final TurnServersResource turnServers;
    private final XmppConfigurationResource xmpp;
    private final AlarmsResource alarms;

    /** The dependencies of the API. */
    public record Parts(
            Cluster cluster,
            ClusterWideSettingsStore settings,
            CallBridges callBridges,
            ExternalTurnServerStore relays,
            AlarmCollector alarms,
            MeetingSpaceAndCallStores spaces,
            ParticipantControl participants,
            Supplier<Instant> clock) {}

    public ApiV1Route(Parts dependencies, AdminAuthenticator administrators, WebCommandExecutor executor) {
        this.administrators = administrators.withErrorFormat(ApiV1Route::failure);
        this.executor = executor;
        this.cluster = dependencies.cluster();
        this.spaces = new MeetingSpacesResource(dependencies.spaces());
        this.calls = new CallsResource(dependencies.spaces());
        this.accessMethods = new AccessMethodsResource(dependencies.spaces(), spaces);
        this.members = new SpaceMembersResource(dependencies.spaces(), spaces);
        this.participants = new ParticipantsResource(dependencies.spaces(), calls, dependencies.participants());
        this.status = new SystemStatusResource(dependencies.spaces());
        this.settings = dependencies.settings();
        this.webBridges = new CiscoWebBridgesResource(dependencies.spaces());
        this.turnServers = new TurnServersResource(dependencies.relays(), dependencies.clock());
        this.xmpp = new XmppConfigurationResource(
                dependencies.cluster(), dependencies.settings(), dependencies.callBridges());
        this.alarms = new AlarmsResource(dependencies.alarms());
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.OPERATORS.costing(RequestCost.COMMAND);
    }

    @Override
    public boolean serves(String path) {
        return PATHS.matcher(path).matches();
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public HttpRouteResponse refusal(HttpResponseStatus status, String why) {
        return failure(status, why);
    }

    private static HttpRouteResponse failure(HttpResponseStatus status, String message) {
        return ApiV1Exception.operation(status, message).answer();
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        ConsoleCommand.Permission needed = ApiV1Operation.permission(request.method());
        return administrators.authorize(request, needed, caller -> {
            if (needed == ConsoleCommand.Permission.CHANGE) {
                log.info(
                        "client={} user={} sends {} {}",
                        request.client().getHostString(),
                        caller.name(),
                        request.method(),
                        TerminalEscaper.of(request.path()));
            }
            CompletionStage<HttpRouteResponse> response = executor.run(needed, () -> {
                String caution = StateReadGuard.caution(cluster);
                HttpRouteResponse answer = run(request, caller);
                return caution == null ? answer : CommandRoute.withNote(answer, caution);
            });
            return response.exceptionallyCompose(ApiV1Route::busyIfRejected);
        });
    }

    /**
     * Answers with a "busy" error if the executor has rejected the request. Any other failure is passed on as an
     * internal error, which the server logs and answers with status 500.
     */
    private static CompletionStage<HttpRouteResponse> busyIfRejected(Throwable failure) {
        return failure instanceof RejectedExecutionException
                ? HttpRoute.now(ApiV1Exception.busy("too many requests are running on this node; try again in a moment")
                        .answer())
                : CompletableFuture.failedFuture(failure);
    }

    /** Runs on the executor, because a change blocks until it is committed. */
    private HttpRouteResponse run(HttpRequest request, AdminPrincipal caller) {
        try {
            ApiV1Request parsed =
                    ApiV1Request.of(request, caller, settings.get(ClusterWideSetting.CISCO_PAGE_SIZES) != null);
            try {
                return dispatch(parsed);
            } catch (ConsoleException refused) {
                throw ApiV1Exception.of(refused, parsed.operation());
            }
        } catch (ApiV1Exception failure) {
            return failure.answer();
        }
    }

    private HttpRouteResponse dispatch(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        return switch (request.operation()) {
            case LIST_SPACES -> spaces.list(request);
            case CREATE_SPACE -> spaces.create(request);
            case GET_SPACE -> spaces.get(request);
            case UPDATE_SPACE -> spaces.update(request);
            case DELETE_SPACE -> spaces.delete(request);
            case LIST_ACCESS_METHODS -> accessMethods.list(request);
            case CREATE_ACCESS_METHOD -> accessMethods.create(request);
            case GET_ACCESS_METHOD -> accessMethods.get(request);
            case UPDATE_ACCESS_METHOD -> accessMethods.update(request);
            case DELETE_ACCESS_METHOD -> accessMethods.delete(request);
            case LIST_MEMBERS -> members.list(request);
            case ADD_MEMBER -> members.add(request);
            case GET_MEMBER -> members.get(request);
            case REMOVE_MEMBER -> members.remove(request);
            case LIST_CALLS -> calls.list(request);
            case START_CALL -> calls.start(request);
            case GET_CALL -> calls.get(request);
            case UPDATE_CALL -> calls.update(request);
            case END_CALL -> calls.end(request);
            case LIST_PARTICIPANTS -> participants.list(request, participants.all());
            case LIST_PARTICIPANTS_OF_CALL -> participants.list(request, participants.inCall(request));
            case UPDATE_ALL_PARTICIPANTS -> participants.update(request, participants.inCall(request));
            case GET_PARTICIPANT -> participants.get(participants.byId(request));
            case UPDATE_PARTICIPANT -> participants.update(request, List.of(participants.byId(request)));
            case REMOVE_PARTICIPANT -> participants.remove(participants.byId(request));
            case LIST_CALL_LEGS -> participants.listCallLegs(request, participants.all());
            case LIST_CALL_LEGS_OF_CALL -> participants.listCallLegs(request, participants.inCall(request));
            case LIST_CALL_LEGS_OF_PARTICIPANT ->
                participants.listCallLegs(request, List.of(participants.byId(request)));
            case GET_CALL_LEG -> participants.getCallLeg(participants.byCallLeg(request));
            case UPDATE_CALL_LEG -> participants.update(request, List.of(participants.byCallLeg(request)));
            case REMOVE_CALL_LEG -> participants.remove(participants.byCallLeg(request));
            case LIST_WEB_BRIDGES -> webBridges.list(request);
            case CREATE_WEB_BRIDGE -> webBridges.create(request);
            case GET_WEB_BRIDGE -> webBridges.get(request);
            case UPDATE_WEB_BRIDGE -> webBridges.update(request);
            case GET_WEB_BRIDGE_STATUS -> webBridges.status(request);
            case LIST_TURN_SERVERS -> turnServers.list(request);
            case CREATE_TURN_SERVER -> turnServers.create(request);
            case GET_TURN_SERVER -> turnServers.get(request);
            case UPDATE_TURN_SERVER -> turnServers.update(request);
            case DELETE_TURN_SERVER -> turnServers.delete(request);
            case GET_TURN_SERVER_STATUS -> turnServers.status(request);
            case GET_XMPP_CONFIGURATION -> xmpp.get();
            case UPDATE_XMPP_CONFIGURATION, POST_XMPP_CONFIGURATION -> xmpp.update(request);
            case GET_STATUS -> status.get();
            case LIST_ALARMS -> alarms.list(request);
        };
    }
}
