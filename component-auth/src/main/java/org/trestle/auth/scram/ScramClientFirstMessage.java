package org.trestle.auth.scram;

import org.jspecify.annotations.Nullable;

/**
 * The client-first-message.
 *
 * @param binding {@code n}, {@code y} or {@code p}
 * @param bindingType the channel binding's name, only with {@code p}
 * @param authzid the identity to act as, null for none
 * @param gs2Header everything up to and including the second comma
 * @param bare everything after that
 */
record ScramClientFirstMessage(
        char binding,
        @Nullable String bindingType,
        @Nullable String authzid,
        String gs2Header,
        String bare,
        String username,
        String nonce) {

    /** Parses a message. Returns null if it is malformed. */
    static @Nullable ScramClientFirstMessage parse(byte[] message) {
        String text = ScramAttributeParser.utf8(message);
        if (text == null) {
            return null;
        }
        int first = text.indexOf(',');
        int second = first < 0 ? -1 : text.indexOf(',', first + 1);
        if (second < 0) {
            return null;
        }
        String flag = text.substring(0, first);
        String bindingType = ScramAttributeParser.value('p', flag);
        if (bindingType == null && !flag.equals("n") && !flag.equals("y")) {
            return null;
        }
        String authzid = null;
        if (second > first + 1) {
            String encoded = ScramAttributeParser.value('a', text.substring(first + 1, second));
            authzid = encoded == null ? null : ScramAttributeParser.saslname(encoded);
            if (authzid == null) {
                return null;
            }
        }
        return parseBare(text, second + 1, flag.charAt(0), bindingType, authzid);
    }

    private static @Nullable ScramClientFirstMessage parseBare(
            String text, int start, char binding, @Nullable String bindingType, @Nullable String authzid) {
        String bare = text.substring(start);
        // The first attribute must be the user name. A message that starts with "m=" (a mandatory extension) is
        // therefore rejected; no such extension is supported.
        String[] attributes = bare.split(",", -1);
        if (attributes.length < 2) {
            return null;
        }
        String encoded = ScramAttributeParser.value('n', attributes[0]);
        String username = encoded == null ? null : ScramAttributeParser.saslname(encoded);
        String nonce = ScramAttributeParser.value('r', attributes[1]);
        if (username == null || nonce == null || !ScramAttributeParser.isNonce(nonce)) {
            return null;
        }
        return new ScramClientFirstMessage(
                binding, bindingType, authzid, text.substring(0, start), bare, username, nonce);
    }
}
