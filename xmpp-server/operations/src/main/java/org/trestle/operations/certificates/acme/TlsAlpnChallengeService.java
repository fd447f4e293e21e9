package org.trestle.operations.certificates.acme;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ServerTls;
import org.trestle.net.port.SharedPortProtocol;

/**
 * Answers TLS-ALPN-01 challenges (RFC 8737) on the shared port. It presents the validation certificate and closes the
 * connection after the handshake.
 */
public final class TlsAlpnChallengeService implements SharedPortProtocol {
    private static final String ALPN = "acme-tls/1";

    private final AcmeChallengeStore challenges;
    private final SslContext tls;

    public TlsAlpnChallengeService(AcmeChallengeStore challenges) throws SSLException {
        this.challenges = challenges;
        this.tls = ServerTls.jdkContext(new AcmeChallengeKeyManager(challenges), ALPN);
    }

    @Override
    public String name() {
        return "acme";
    }

    @Override
    public String unavailableTag() {
        return "no-acme";
    }

    /**
     * Returns the ALPN protocol of TLS-ALPN-01 while a challenge is pending. At other times the list is empty, so that
     * the port does not reveal this service.
     */
    @Override
    public List<String> protocols() {
        return challenges.anyPending() ? List.of(ALPN) : List.of();
    }

    @Override
    public SslContext tls() {
        return tls;
    }

    @Override
    public boolean matchesWithoutAlpn(@Nullable String serverName, String address) {
        return false;
    }

    @Override
    public Boolean recognizes(ByteBuf bytes) {
        return false;
    }

    @Override
    public CompletionStage<Void> takeOver(Channel channel, Caller caller) {
        channel.close();
        return CompletableFuture.completedFuture(null);
    }
}
