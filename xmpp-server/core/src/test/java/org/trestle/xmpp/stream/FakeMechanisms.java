package org.trestle.xmpp.stream;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;

/** SASL mechanisms with predictable responses. The password is always {@code secret}. */
public final class FakeMechanisms implements SaslMechanisms {
    /** The channel of the latest exchange. */
    public @Nullable SaslConnectionProperties channel;

    /** The stage that the mechanism SLOW waits for. */
    final CompletableFuture<SaslStep> slow = new CompletableFuture<>();

    @Override
    public SaslOffer offer(String domain, SaslConnectionProperties channel) {
        this.channel = channel;
        List<String> offered = new ArrayList<>(List.of("TWO-STEP"));
        if (channel.secured() || channel.plainAllowed()) {
            offered.add("PLAIN");
        }
        return new SaslOffer(domain, channel, List.of(), offered);
    }

    @Override
    public @Nullable SaslExchange start(String mechanism, SaslOffer offer) {
        this.channel = offer.channel();
        return switch (mechanism) {
            case "PLAIN" -> FakeMechanisms::plain;
            case "TWO-STEP" -> new TwoSteps();
            case "LOCKED" ->
                response -> CompletableFuture.completedStage(
                        new SaslStep.Failure(LoginRefusal.TOO_MANY_FAILURES, "too often"));
            case "SLOW" -> response -> slow;
            case "BROKEN" -> response -> CompletableFuture.failedStage(new IllegalStateException("broken"));
            default -> null;
        };
    }

    private static CompletionStage<SaslStep> plain(byte[] response) {
        String[] parts = new String(response, StandardCharsets.UTF_8).split("\0", -1);
        boolean right = parts.length == 3 && parts[2].equals("secret");
        return CompletableFuture.completedStage(
                right
                        ? new SaslStep.Success(new byte[0], parts[1])
                        : new SaslStep.Failure(LoginRefusal.WRONG_PASSWORD, "name or password is wrong"));
    }

    /** Sends a challenge first, then treats the response as the user name and echoes it. */
    private static final class TwoSteps implements SaslExchange {
        private boolean asked;

        @Override
        public CompletionStage<SaslStep> respond(byte[] response) {
            if (!asked) {
                asked = true;
                return CompletableFuture.completedStage(new SaslStep.Challenge(response));
            }
            String name = new String(response, StandardCharsets.UTF_8);
            return CompletableFuture.completedStage(new SaslStep.Success(response, name));
        }
    }
}
