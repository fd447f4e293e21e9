package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;

/**
 * Finds out whether a member runs below {@link Cluster#OLDEST_LEVEL}, without opening a port or a log. No released RPC reports
 * the level, so the probe sends a greeting that offers only lower versions. A member answers with a lower version if its release
 * or its cluster is below that level, and otherwise with its own.
 */
public final class FeatureLevelProbe {
    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelProbe.class);

    private static final int VERSION = Cluster.OLDEST_LEVEL - 1;
    private static final int FIRST_VERSION = 1;

    /** The version of all releases from 0.2.0 to 1.3.0. No later release accepts {@link #FIRST_VERSION} on its links. */
    private static final int SHARED_VERSION = 2;

    private static final int TIMEOUT_MILLIS = 3_000;

    /** What a member's answer says about its cluster. */
    public enum Result {
        /** The member runs an earlier release, and its cluster has not reached the level. */
        BELOW_OLDEST_LEVEL,
        /** The member runs the previous release, and its cluster has reached the level. */
        OLDEST_LEVEL_REACHED,
        /** The member does not answer, or runs this release, which refuses lower versions at every level. */
        UNKNOWN
    }

    private final SSLContext tls;

    public FeatureLevelProbe(TransportIdentity identity) {
        ClusterCaVerifier trust = new ClusterCaVerifier(
                identity.authorities(), identity.memberCertificates(), Instant::now, new ClockSkewDetector(LOG::debug));
        tls = PeerTls.context(new TlsCredential(identity.key(), identity.chain()), trust.trustManager());
    }

    /** Returns whether a greeting with this range of versions is a probe of any release, and not a member's link. */
    static boolean isProbe(int newest, int oldest) {
        return oldest == FIRST_VERSION && newest > SHARED_VERSION;
    }

    /** Asks the member at this address. Blocks. */
    public Result probe(NodeAddress member) {
        try {
            int version = greet(member);
            if (version < Cluster.OLDEST_LEVEL) {
                return Result.BELOW_OLDEST_LEVEL;
            }
            return version == Cluster.OLDEST_LEVEL ? Result.OLDEST_LEVEL_REACHED : Result.UNKNOWN;
        } catch (IOException unanswered) {
            LOG.debug("the member at {} does not tell its feature level: {}", member, unanswered.toString());
            return Result.UNKNOWN;
        }
    }

    /** Sends the greeting, and returns the version in the answer. */
    private int greet(NodeAddress member) throws IOException {
        try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
            socket.connect(new InetSocketAddress(member.host(), member.port()), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            ByteBuf greeting = Unpooled.buffer();
            FrameWireFormat.head(greeting, FrameKind.HELLO, "", 0, 3);
            greeting.writeByte(VERSION).writeByte(PeerLinkType.REQUESTS.code()).writeByte(FIRST_VERSION);
            socket.getOutputStream().write(ByteBufUtil.getBytes(greeting));

            DataInputStream answer = new DataInputStream(socket.getInputStream());
            answer.skipNBytes(FrameWireFormat.LENGTH + FrameWireFormat.FIXED);
            return answer.readUnsignedByte();
        }
    }
}
