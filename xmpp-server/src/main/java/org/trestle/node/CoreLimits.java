package org.trestle.node;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.bus.FrameMemoryBudget;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.PendingConnections;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.WebSocketMessageAssembler;
import org.trestle.net.peer.PeerLogLimiter;
import org.trestle.protocol.call.BridgeRates;
import org.trestle.runtime.logs.LogLimiter;
import org.trestle.store.replica.ReadAccounting;
import org.trestle.store.replica.WriteQuotas;
import org.trestle.xmpp.policy.SessionBudgets;

/** Declares the limits of the modules below the capabilities, and those of the packaged call bridge. */
final class CoreLimits {
    static final Capability<NodeContext> DECLARATION = Capability.builder()
            .limits(() -> List.of(
                    StateBudgets.STATE,
                    StateBudgets.STATE_MESSAGES,
                    StateBudgets.STATE_ACCOUNT_DATA,
                    StateBudgets.STATE_SESSIONS,
                    StateBudgets.STATE_ACCOUNTS,
                    StateBudgets.STATE_SETTINGS,
                    StateBudgets.STATE_ROOMS,
                    SessionBudgets.SESSION_MEMORY,
                    SessionBudgets.SESSION_OUTPUT,
                    SessionBudgets.SESSION_REPLICAS,
                    SessionBudgets.ROUTING_QUEUES,
                    SessionBudgets.PRESENCE_TRACKING,
                    SessionBudgets.CALL_PLACEMENTS,
                    FrameMemoryBudget.BUS_FRAMES,
                    WriteQuotas.STORE,
                    ReadAccounting.STORE_READS,
                    ConnectionResourceBudgets.INPUT_BUFFERS,
                    ConnectionResourceBudgets.UNREAD_RESPONSES,
                    ConnectionResourceBudgets.HTTP_CONNECTIONS,
                    ConcurrentHandshakeLimiter.HANDSHAKES,
                    PendingConnections.PENDING_CONNECTIONS,
                    SessionBudgets.SESSIONS,
                    RequestCostLimiter.REQUEST_UNITS,
                    WebSocketMessageAssembler.WEBSOCKET_CONTROL_FRAMES,
                    AttemptLimits.FAILED_LOGINS_PER_NETWORK,
                    AttemptLimits.FAILED_LOGINS_PER_PAIR,
                    AttemptLimits.FAILED_LOGINS_PER_ACCOUNT,
                    AttemptLimits.REPEATED_FAILED_LOGINS,
                    AttemptLimits.FAILED_PASSWORD_CHECKS,
                    AnonymousLoginLimiter.ANONYMOUS_LOGINS_PER_NETWORK,
                    AnonymousLoginLimiter.ANONYMOUS_LOGINS,
                    BridgeRates.BRIDGE_STANZAS,
                    BridgeRates.BRIDGE_INVALID_REQUESTS,
                    BridgeRates.CALL_BROADCASTS,
                    BridgeRates.CALL_CHAT_BYTES,
                    BridgeRates.CALL_OUTPUT_IN_BACKLOG,
                    ReadAccounting.STORE_READ_BYTES,
                    WriteQuotas.ARCHIVED_BYTES,
                    WriteQuotas.REPLACED_ITEM_BYTES,
                    LogLimiter.LOG_WARNINGS,
                    LogLimiter.LOG_INFO_LINES,
                    LogLimiter.LOG_DEBUG_LINES,
                    PeerLogLimiter.PEER_LOG_LINES))
            .build();

    private CoreLimits() {}
}
