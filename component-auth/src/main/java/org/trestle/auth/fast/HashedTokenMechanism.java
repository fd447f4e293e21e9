package org.trestle.auth.fast;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.base.crypto.Hmac;

/** The SASL mechanisms for FAST tokens (draft-schmaus-kitten-sasl-ht), strongest first. */
public enum HashedTokenMechanism {
    EXPORTER("HT-SHA-256-EXPR", "tls-exporter"),
    END_POINT("HT-SHA-256-ENDP", "tls-server-end-point"),
    UNBOUND("HT-SHA-256-NONE", null);

    private final String saslName;
    private final @Nullable String bindingType;

    HashedTokenMechanism(String saslName, @Nullable String bindingType) {
        this.saslName = saslName;
        this.bindingType = bindingType;
    }

    /** Returns the mechanism with this SASL name, or null. */
    public static @Nullable HashedTokenMechanism named(@Nullable String name) {
        return Arrays.stream(values())
                .filter(each -> each.saslName.equals(name))
                .findFirst()
                .orElse(null);
    }

    public String saslName() {
        return saslName;
    }

    /** Returns whether a channel has the binding that this mechanism needs. */
    public boolean isPossible(ChannelBindings bindings) {
        return bindingType == null || bindings.types().contains(bindingType);
    }

    /**
     * Returns the proof that one side knows the token, or null if the channel's binding data is unavailable.
     *
     * @param role "Initiator" for the client, or "Responder" for the server
     */
    public byte @Nullable [] proof(String token, String role, ChannelBindings bindings) {
        byte[] binding = bindingType == null ? new byte[0] : bindings.data(bindingType);
        return binding == null
                ? null
                : Hmac.of(
                        "HmacSHA256",
                        token.getBytes(StandardCharsets.UTF_8),
                        role.getBytes(StandardCharsets.US_ASCII),
                        binding);
    }
}
