package org.trestle.turn.credentials;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import org.trestle.base.budget.Principal;
import org.trestle.base.crypto.Hmac;

/**
 * Writes a user's class into a {@link TimeLimitedUsername}, so that a relay can divide its allocations without knowing any
 * account. The password signs the username, so the user cannot change it. Networks get no share of their own, because an
 * office needs several allocations per person; the quota per address limits them.
 */
final class RelayShare {
    private static final String ACCOUNT = "u";
    private static final String ANONYMOUS = "a";
    private static final String GUEST = "g";
    private static final int SPACE_BYTES = 9;

    private RelayShare() {}

    /**
     * Returns the text for the username, which is empty for a principal that may use the whole relay.
     *
     * @param key hides the name of a guest's space from the guest and from an edge
     */
    static String of(Principal user, TurnRestSharedSecret key) {
        return switch (user.type()) {
            case COMPONENT -> "";
            case ACCOUNT, GATEWAY -> ACCOUNT;
            case UNAUTHENTICATED, ANONYMOUS, REMOTE -> ANONYMOUS;
            case GUEST -> {
                byte[] space = Hmac.of(
                        "HmacSHA256",
                        key.secret().getBytes(StandardCharsets.UTF_8),
                        user.groups().get(0).getBytes(StandardCharsets.UTF_8));
                yield GUEST + Base64.getUrlEncoder().encodeToString(Arrays.copyOf(space, SPACE_BYTES));
            }
        };
    }

    /** Returns the principal to which the allocations of a username are charged. */
    static Principal payerOf(TimeLimitedUsername username) {
        String name = username.name();
        String share = username.share();
        if (share.isEmpty()) {
            return Principal.component(name);
        }
        if (share.equals(ACCOUNT)) {
            return Principal.account(name);
        }
        return share.startsWith(GUEST) ? Principal.guest(name, share, share) : Principal.anonymous(name, name);
    }
}
