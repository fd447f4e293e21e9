package org.trestle.feature.edge.link;

import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.edge.protocol.ControlCodec;

/**
 * The reason why a node's control link to an edge proxy is down.
 *
 * @param description the text that completes a sentence beginning with "the tunnel to edge NAME"
 */
public record LinkFailure(Kind kind, String description) {
    /** The causes, each with the action that an operator can take. */
    public enum Kind {
        REFUSED(
                "start the edge on its host (systemctl start trestle-edge), and check its options trestle.edge.inner and trestle.edge.tunnel"),
        TIMED_OUT(
                "check that the edge's host is up, and that the firewall allows TCP from every node to the edge's tunnel port"),
        WRONG_KEY(
                "if the edge was reinstalled, print a new token on its host (trestle edge init) and enroll it again under the same name; otherwise check the address"),
        REJECTED("enroll the edge again under the same name, with a new token"),
        FOREIGN(
                "if this cluster is a copy of that one or has left it, remove the edge here; if it replaces that one, run \"trestle edge init --reset\" on the edge's host, and add the edge again under the same name"),
        OUTDATED("install the nodes' release on the edge's host, and restart the edge"),
        TRIAL("nothing is wrong, because a trial must not get the users of the edge"),
        BROKEN("see the edge's log (journalctl -u trestle-edge); the node dials again every second");

        private final String remedy;

        Kind(String remedy) {
            this.remedy = remedy;
        }

        public String remedy() {
            return remedy;
        }
    }

    static final LinkFailure CLOSED = new LinkFailure(Kind.BROKEN, "was closed by the edge");
    static final LinkFailure NEW_NODE_ID =
            new LinkFailure(Kind.BROKEN, "is opened again, because this node has a new ID");
    static final LinkFailure SILENT = new LinkFailure(Kind.TIMED_OUT, "timed out: the edge does not answer");

    static LinkFailure rejected(String reason) {
        return new LinkFailure(Kind.REJECTED, "is rejected by the edge: " + reason);
    }

    static LinkFailure of(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return new LinkFailure(
                        Kind.WRONG_KEY,
                        "has the wrong key: the server at this address is not the edge that printed the token");
            }
            if (cause instanceof ControlCodec.MissingFieldsException) {
                return new LinkFailure(
                        Kind.OUTDATED,
                        "is refused: the edge runs a release before " + Cluster.PREVIOUS_RELEASE
                                + ", and must be upgraded");
            }
            if (cause instanceof ConnectTimeoutException) {
                return new LinkFailure(Kind.TIMED_OUT, "timed out: the connection is not answered");
            }
            if (cause instanceof ConnectException
                    && String.valueOf(cause.getMessage()).contains("refused")) {
                return new LinkFailure(
                        Kind.REFUSED, "is refused: nothing listens on this port, or a firewall rejects it");
            }
            if (cause instanceof ConnectException || cause instanceof NoRouteToHostException) {
                return new LinkFailure(Kind.TIMED_OUT, "cannot be opened: " + cause.getMessage());
            }
            if (cause instanceof NotSslRecordException) {
                return new LinkFailure(
                        Kind.REFUSED, "is refused: the server on this port is not the tunnel port of an edge");
            }
        }
        return failure instanceof ClosedChannelException
                ? CLOSED
                : new LinkFailure(Kind.BROKEN, "has failed: " + TerminalEscaper.of(FailureCauses.describe(failure)));
    }
}
