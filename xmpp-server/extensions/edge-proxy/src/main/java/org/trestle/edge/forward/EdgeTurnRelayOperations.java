package org.trestle.edge.forward;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.edge.protocol.EdgeStatusReport;

/** The edge's TURN relay, as seen by the forwarder. The methods must not block. */
public interface EdgeTurnRelayOperations {
    void configure(EdgePolicy policy);

    /** Ends all allocations, because the edge no longer belongs to the cluster that issued their credentials. */
    void endAllocations();

    boolean isRunning();

    RevokedLoginCache revokedLogins();

    EdgeStatusReport.RelayState state();

    /**
     * Takes over a connection from the HTTPS port, and moves it to an event loop of the relay.
     *
     * @return a stage that completes when the relay's handlers are installed, or null if the relay is not running
     */
    @Nullable
    CompletionStage<Void> adopt(Channel channel, InetSocketAddress client, InetSocketAddress server);
}
