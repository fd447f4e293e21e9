package org.trestle.cluster.node;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.base.loop.WatchedThread;
import org.trestle.cluster.membership.NonMemberClient;
import org.trestle.cluster.membership.TrustBundleStore;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.TransportIdentity;

/** Creates a node's transport, on the real network or on a simulated one in tests. */
interface TransportFactory extends AutoCloseable {

    /** A listening transport that can be closed. */
    interface Link {
        PeerTransport transport();

        /** Completes when the port is free again. */
        CompletionStage<Void> close();
    }

    /** Handles the requests of joining nodes. */
    interface JoinHandler {
        /** Returns the RPC subjects that joining nodes may use. */
        List<String> subjects();

        /** Returns whether joining nodes are expected and therefore admitted. Called for each connection. */
        boolean open();

        /** Returns the trust bundle. A node that holds one of its certificates may join without an invitation. */
        TrustBundleStore trust();

        /**
         * Handles one request.
         *
         * @param binding the SHA-256 of the certificate that was presented to the joining node
         * @param trusted whether the joining node presented a certificate from the bundle
         */
        CompletionStage<byte[]> answer(String subject, byte[] body, byte[] binding, boolean trusted);
    }

    /** Starts listening on the cluster port. If that fails, the error message names the address. */
    CompletionStage<Link> listen(TransportIdentity identity, InetSocketAddress bind, JoinHandler reception);

    /** Returns the client with which this node sends requests while it is joining. */
    NonMemberClient nonMemberClient();

    /** The event loop of the control plane, which must not run client work. */
    EventLoop control();

    /** Returns the clients' event loops whose progress can be observed. */
    List<WatchedThread> watchedLoops();

    @Override
    void close();
}
