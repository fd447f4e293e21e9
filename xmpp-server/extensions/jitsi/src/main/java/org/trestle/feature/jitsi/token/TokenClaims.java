package org.trestle.feature.jitsi.token;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumer;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** The claims of a token that was verified at login. */
record TokenClaims(String room, String tenant, Map<?, ?> context) {
    static final String ROOM = "room";
    static final String PERMISSIONS = "permissions";
    static final String JITSI = "http://jitsi.org/jitmeet";
    private static final String NAME = "[A-Za-z_][A-Za-z0-9_-]*";
    private static final String ANY = "*";
    private static final Set<String> MODERATOR_AFFILIATIONS = Set.of("owner", "moderator", "teacher");

    private static final JwtConsumer READER = new JwtConsumerBuilder()
            .setSkipAllValidators()
            .setDisableRequireSignature()
            .setSkipSignatureVerification()
            .build();

    /** Reads the claims of a token. Returns null if the token is empty or malformed. */
    static @Nullable TokenClaims of(String token) {
        if (token.isEmpty()) {
            return null;
        }
        try {
            JwtClaims claims = READER.processToClaims(token);
            Object context = claims.getClaimValue("context");
            if (context == null && claims.getClaimValue("user_id") instanceof String id) {
                context = Map.of("user", Map.of("id", id));
            }
            return new TokenClaims(
                    String.valueOf(claims.getClaimValue(ROOM)),
                    String.valueOf(claims.getClaimValue("sub")),
                    context instanceof Map<?, ?> map ? map : Map.of());
        } catch (InvalidJwtException unreadable) {
            return null;
        }
    }

    boolean allowsRoom(String name) {
        if (room.equals(ANY) || canonical(room).equals(canonical(name))) {
            return true;
        }
        RoomPattern pattern = isRoomPattern() ? RoomPattern.parse(room) : null;
        return pattern != null && pattern.matches(canonical(name));
    }

    private boolean isRoomPattern() {
        return context.get(ROOM) instanceof Map<?, ?> options && "true".equals(String.valueOf(options.get("regex")));
    }

    boolean hasUnsupportedPattern() {
        return isRoomPattern() && !room.equals(ANY) && RoomPattern.parse(room) == null;
    }

    /**
     * Returns whether the token is valid for the meetings of a tenant. {@code name} is the tenant's name or, for
     * meetings without a tenant, the installation's domain.
     */
    boolean allowsTenant(String name) {
        return tenant.equals(ANY) || canonical(tenant).equals(canonical(name));
    }

    /**
     * Normalizes a name for comparison as Jitsi Meet does: percent-decoded, in NFKC and in lower case. This is needed
     * because the web client percent-encodes the name in the room's JID, whereas a token may contain the name encoded
     * or not.
     */
    private static String canonical(String name) {
        String decoded;
        try {
            decoded = URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException notEncoded) {
            decoded = name;
        }
        // If the decoded bytes are not valid UTF-8, keep the percent-encoded name. Different invalid names would
        // otherwise compare as equal, because they all decode to the replacement character.
        return Normalizer.normalize(decoded.contains("\uFFFD") ? name : decoded, Normalizer.Form.NFKC)
                .toLowerCase(Locale.ROOT);
    }

    private Map<?, ?> user() {
        return context.get("user") instanceof Map<?, ?> user ? user : Map.of();
    }

    /** Returns whether the token makes the user a moderator, as it does with Jitsi's module {@code token_affiliation}. */
    boolean isModerator() {
        return "true".equals(String.valueOf(user().get("moderator")))
                || MODERATOR_AFFILIATIONS.contains(String.valueOf(user().get("affiliation")));
    }

    /** Returns the identity element for the user's presence, or null if the token contains no user. */
    @Nullable
    Element identity() {
        if (user().isEmpty()) {
            return null;
        }
        Element.Builder user = Element.of("user", Namespaces.CLIENT);
        user().forEach((name, value) -> {
            if (value != null && String.valueOf(name).matches(NAME)) {
                user.child(String.valueOf(name), value.toString());
            }
        });
        Element.Builder identity = Element.of("identity", Namespaces.CLIENT).child(user.build());
        Object group = context.get("group");
        return group == null
                ? identity.build()
                : identity.child("group", group.toString()).build();
    }

    /** Returns the permissions element for the user's presence, or null if the role determines the permissions. */
    @Nullable
    Element permissions() {
        if (!(context.get("features") instanceof Map<?, ?> features)) {
            return null;
        }
        Element.Builder all = Element.of(PERMISSIONS, JITSI);
        features.forEach((name, value) -> {
            if (String.valueOf(name).matches(NAME)) {
                boolean allowed = "true".equals(String.valueOf(value));
                all.child(Element.of("p", JITSI)
                        .attribute("name", String.valueOf(name))
                        .attribute("val", String.valueOf(allowed))
                        .build());
            }
        });
        return all.build();
    }
}
