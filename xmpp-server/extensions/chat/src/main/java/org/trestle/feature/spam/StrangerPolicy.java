package org.trestle.feature.spam;

import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Which strangers may send messages to an account. */
enum StrangerPolicy {
    EVERYONE("everyone may send messages to users"),
    LOCAL("users of other servers, guests and anonymous users must be contacts before they can send messages"),
    NOBODY("all senders except administrators must be contacts before they can send messages");

    static final ClusterWideSetting<StrangerPolicy> SETTING =
            new ClusterWideSetting<>("spam.strangers", StrangerPolicy::of, StrangerPolicy::word);

    private final String effect;

    StrangerPolicy(String effect) {
        this.effect = effect;
    }

    static StrangerPolicy current(Tables tables) {
        return Objects.requireNonNullElse(SETTING.get(tables), EVERYONE);
    }

    static @Nullable StrangerPolicy of(String word) {
        return Stream.of(values())
                .filter(policy -> policy.word().equalsIgnoreCase(word))
                .findFirst()
                .orElse(null);
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    String effect() {
        return effect;
    }
}
