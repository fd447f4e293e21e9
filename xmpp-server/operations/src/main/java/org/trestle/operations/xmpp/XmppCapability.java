package org.trestle.operations.xmpp;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.cluster.api.Membership;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.PendingConnections;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.WebSocketMessageAssembler;
import org.trestle.operations.diagnostics.alarms.BacklogAlarms;
import org.trestle.operations.diagnostics.alarms.OverloadAlarms;
import org.trestle.operations.diagnostics.alarms.ServiceNotRunningAlarms;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.xmpp.policy.SessionBudgets;

/** Declares the XMPP service of a node: its streams, sessions and routing. */
public final class XmppCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "xmpp",
                    XmppCommands::definitions,
                    (node, parts) -> new XmppCommands(
                            node.cluster(),
                            parts.membership(),
                            node.callBridges(),
                            node.settings(),
                            parts.identities(),
                            parts.xmpp()))
            .install((node, parts) -> node.hooks()
                    .add(new XmppSubsystem(parts.xmpp(), node.hooks().executor(XmppCommands.class))))
            .settings(XmppSections::policies)
            .liveTable(
                    "of-account.reserved-addresses",
                    "The next login of each service account records its IP address again.")
            .metric("xmpp.bind.refused", "Resource bindings refused.")
            .metric("xmpp.endpoint.closed", "Sessions and component connections that the node closed, by `why`.")
            .metric("xmpp.endpoint.full", "Stanzas refused because the recipient's queue was full.")
            .metric("xmpp.endpoint.late", "Deliveries that arrived after the recipient's event loop had shut down.")
            .metric(
                    "xmpp.endpoint.omitted",
                    "Room stanzas from anonymous occupants that were omitted because the recipient's queue was long.")
            .metric("xmpp.endpoint.slow", "Times that a recipient stopped keeping up with its output.")
            .metric(
                    "xmpp.overload.active",
                    "1 while the node keeps slowing down senders, and otherwise 0. It then has the alarm `overloaded` or `hostStarved`.")
            .metric(
                    "xmpp.overload.pauses",
                    "Times that a sender was paused because too many stanzas awaited their commits.")
            .metric("xmpp.overload.senders", "Senders that are paused because too many stanzas await their commits.")
            .metric(
                    "xmpp.overload.window",
                    "Small stanzas that may await their commits before senders are paused. It follows the duration of commits.")
            .metric(
                    "xmpp.presence.announced",
                    "Unavailable presence generated for sessions that ended without sending it.")
            .metric(
                    "xmpp.presence.untracked",
                    "Presence delivered without tracking because the recipient's limit was reached.")
            .metric("xmpp.ready", "1 while this node accepts clients, as `/health/ready` reports it, otherwise 0.")
            .metric("xmpp.resumption", "Events of stream resumption (XEP-0198), by `event`.")
            .metric("xmpp.route", "Stanzas routed, by `outcome`.")
            .metric("xmpp.route.bounced", "Stanzas returned to their sender with an error, by `condition`.")
            .metric(
                    "xmpp.route.component-away",
                    "Stanzas returned because a disconnected component did not reconnect in time.")
            .metric("xmpp.route.dropped", "Stanzas discarded without an error, by `why`.")
            .metric("xmpp.sessions", "Client sessions on this node.")
            .metric("xmpp.sessions.guests", "Sessions of guest accounts and anonymous users on this node.")
            .metric("xmpp.sessions.refused", "Sessions refused by a limit per address, by `limit`.")
            .metric(
                    "xmpp.sessions.replicas",
                    "Replicas that this node holds for resumable sessions. A replica that is no longer needed is removed within 30 s.")
            .metric("xmpp.source.held", "Times that a sender was paused because a recipient was slow.")
            .metric(
                    "xmpp.source.hold-expired",
                    "Times that a paused sender was resumed although the recipient was still slow.")
            .metric(
                    "xmpp.source.not-held",
                    "Times that a sender was not paused because it had already been paused for the maximum time.")
            .metric("xmpp.stream", "Events on XMPP streams, by `kind`, `port` and `event`.")
            .alarmCheckedByDoctor(
                    ServiceNotRunningAlarms.XMPP_DISABLED,
                    Layer.SERVICE,
                    "The XMPP service is disabled on a node, or has failed to start.")
            .alarm(
                    OverloadAlarms.OVERLOADED,
                    Layer.MACHINE,
                    "Stanzas arrive faster than the cluster commits them, so a node is slowing down its heaviest senders.")
            .alarm(
                    BacklogAlarms.RECIPIENT_BACKLOG,
                    "Stanzas have waited for 10 s for a component or a service account, or 64 KiB of them for another server. `about` is the recipient's address.")
            .limits(() -> List.of(
                    SessionBudgets.SESSION_MEMORY,
                    SessionBudgets.SESSION_OUTPUT,
                    SessionBudgets.SESSION_REPLICAS,
                    SessionBudgets.ROUTING_QUEUES,
                    SessionBudgets.PRESENCE_TRACKING,
                    ConnectionResourceBudgets.INPUT_BUFFERS,
                    ConnectionResourceBudgets.UNREAD_RESPONSES,
                    ConcurrentHandshakeLimiter.HANDSHAKES,
                    PendingConnections.PENDING_CONNECTIONS,
                    SessionBudgets.SESSIONS,
                    RequestCostLimiter.REQUEST_UNITS,
                    WebSocketMessageAssembler.WEBSOCKET_CONTROL_FRAMES))
            .build();

    private XmppCapability() {}

    public record Parts(XmppAdminOperations xmpp, Membership membership, TlsIdentityArgumentLoader identities) {}
}
