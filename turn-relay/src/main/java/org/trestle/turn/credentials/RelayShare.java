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
    private static final String BRIDGE = "b";
    private static final int PSEUDONYM_BYTES = 9;

    private RelayShare() {}

    /**
     * Returns the text for the username, which is empty for the server's own credentials.
     *
     * @param key hides the name of a space or a call bridge from the client and from an edge
     */
    static String of(Principal user, TurnRestSharedSecret key) {
        return switch (user.type()) {
            case COMPONENT -> user.equals(Principal.SERVER) ? "" : BRIDGE + pseudonym(user.name(), key);
            case ACCOUNT, GATEWAY -> ACCOUNT;
            case UNAUTHENTICATED, ANONYMOUS, REMOTE -> ANONYMOUS;
            case GUEST -> GUEST + pseudonym(user.groups().get(0), key);
        };
    }

    private static String pseudonym(String name, TurnRestSharedSecret key) {
        byte[] digest = Hmac.of(
                "HmacSHA256", key.secret().getBytes(StandardCharsets.UTF_8), name.getBytes(StandardCharsets.UTF_8));
        return Base64.getUrlEncoder().encodeToString(Arrays.copyOf(digest, PSEUDONYM_BYTES));
    }

    /** Returns the principal to which the allocations of a username are charged. */
    static Principal payerOf(TimeLimitedUsername username) {
        String name = username.name();
        String share = username.share();
        if (share.isEmpty()) {
            return Principal.component(name);
        }
        if (share.startsWith(BRIDGE)) {
            return Principal.clientsOfBridge(name, share);
        }
        if (share.equals(ACCOUNT)) {
            return Principal.account(name);
        }
        return share.startsWith(GUEST) ? Principal.guest(name, share, share) : Principal.anonymous(name, name);
    }
}
