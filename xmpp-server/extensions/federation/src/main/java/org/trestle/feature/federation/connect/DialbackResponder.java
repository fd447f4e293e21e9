package org.trestle.feature.federation.connect;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.ClientHeader;
import org.trestle.xmpp.stream.StreamError;

/**
 * Answers the dialback requests (XEP-0220) on one encrypted stream, as the receiving server and as the authoritative
 * server. Confined to the event loop.
 */
public final class DialbackResponder {
    /**
     * The maximum number of dialback authentication requests per stream. Each request can cause an outbound connection.
     */
    private static final int MAX_REQUESTS = 32;

    private final S2sConnectionDependencies context;
    private final ServerConnection connection;
    private final String streamId;
    private final BiConsumer<String, String> refused;
    private int requests;

    /** @param refused receives a remote domain that could not be authenticated, and the reason */
    DialbackResponder(
            S2sConnectionDependencies context,
            ServerConnection connection,
            String streamId,
            BiConsumer<String, String> refused) {
        this.context = context;
        this.connection = connection;
        this.streamId = streamId;
        this.refused = refused;
    }

    /**
     * Handles an element in the dialback namespace. Calls {@code authenticated} once the peer has proved that it owns
     * the remote domain.
     */
    public void handle(Element request, Consumer<DomainPair> authenticated) {
        String remote = ClientHeader.domain(request.attribute("from"));
        String local = ClientHeader.domain(request.attribute("to"));
        if (remote == null || local == null || request.attribute("type") != null) {
            connection.fail(
                    StreamError.Condition.IMPROPER_ADDRESSING,
                    "a dialback request needs 'from' and 'to', and no 'type'");
            return;
        }
        DomainPair pair = new DomainPair(local, remote);
        if (request.name().equals("verify")) {
            String id = Objects.requireNonNullElse(request.attribute("id"), "");
            boolean valid = context.dialback().isValid(pair, id, request.text());
            connection.sendXml(ServerStreamElements.dialback("verify", pair, id, valid ? "valid" : "invalid", ""));
        } else if (++requests > MAX_REQUESTS) {
            connection.fail(StreamError.Condition.POLICY_VIOLATION, "too many dialback requests on one stream");
        } else if (!context.isFederated().test(local) || !context.allows(remote)) {
            refuse(pair, "this server does not federate between " + local + " and " + remote);
        } else {
            // If the peer's certificate is valid for the domain, accept it without dialing back: a certificate is the
            // stronger proof (XEP-0344 2.4).
            connection.await(context.objection(connection.certificates(), remote), objection -> {
                if (objection.isEmpty()) {
                    accept(pair, authenticated);
                } else {
                    dialBack(pair, request.text().strip(), authenticated);
                }
            });
        }
    }

    private void dialBack(DomainPair pair, String key, Consumer<DomainPair> authenticated) {
        CompletableFuture<Optional<String>> objection = new CompletableFuture<>();
        OutboundConnector.verify(
                context, pair, new OutboundConnector.Verification(streamId, key), new OutboundConnector.Listener() {
                    @Override
                    public void established(EstablishedStream stream) {
                        stream.connection().close(null, "the key is verified");
                        objection.complete(Optional.empty());
                    }

                    @Override
                    public void failed(ConnectionStepResult step) {
                        objection.complete(Optional.of("dialback failed: " + step.description()));
                    }
                });
        connection.await(objection, reason -> {
            if (reason.isEmpty()) {
                accept(pair, authenticated);
            } else {
                refuse(pair, reason.get());
            }
        });
    }

    private void accept(DomainPair pair, Consumer<DomainPair> authenticated) {
        connection.sendXml(ServerStreamElements.dialback("result", pair, null, "valid", ""));
        authenticated.accept(pair);
    }

    private void refuse(DomainPair pair, String reason) {
        refused.accept(pair.remote(), reason);
        connection.sendXml(ServerStreamElements.dialback("result", pair, null, "invalid", ""));
    }
}
