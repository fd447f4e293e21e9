package org.trestle.node.web.join;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.XmlWriter;

/**
 * Whose call is this, and may this guest come in?
 *
 * @param call its ID, as people type it but without spaces
 * @param passcode empty when the guest gave none
 * @param guest the name of the account that the guest gets when a bridge lets it in, without the domain
 */
record CallQuestion(String call, String passcode, String guest) {
    static final String NAMESPACE = "urn:trestle:calls:0";

    private static final Pattern SPACE = Pattern.compile("[\\s\\p{Z}\\p{Cf}]+");
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final int PASSCODE = 100;

    /** What a call bridge is asked; the guest's account is one of the domain above the bridge's. */
    Element element(DomainJid bridge) {
        return Element.of("join", NAMESPACE)
                .attribute("call", call)
                .attribute("passcode", passcode.isEmpty() ? null : passcode)
                .attribute("guest", guest + "@" + domain(bridge.domain()))
                .build();
    }

    /** The domain above that of a bridge. */
    static String domain(String bridge) {
        return bridge.substring(bridge.indexOf('.') + 1);
    }

    /** What a guest has typed. Throws IllegalArgumentException in words. */
    static CallQuestion of(Map<String, List<String>> fields, String guest) {
        String call = SPACE.matcher(field(fields, "call")).replaceAll("");
        if (!ID.matcher(call).matches()) {
            throw new IllegalArgumentException(
                    "\"call\" is the ID of a call: 1 to 64 letters of English, digits, dots, hyphens and underscores");
        }
        String passcode = field(fields, "passcode").strip();
        if (passcode.length() > PASSCODE
                || passcode.chars().anyMatch(Character::isISOControl)
                || !XmlWriter.isLegal(passcode)) {
            throw new IllegalArgumentException("\"passcode\" must have at most " + PASSCODE
                    + " characters, and no control characters or characters that XML does not allow");
        }
        return new CallQuestion(call, passcode, guest);
    }

    /** The value of a field; empty when it is missing. */
    static String field(Map<String, List<String>> fields, String name) {
        List<String> values = fields.getOrDefault(name, List.of(""));
        if (values.size() != 1) {
            throw new IllegalArgumentException("there is one \"" + name + "\"");
        }
        return values.get(0);
    }

    List<String> row() {
        return List.of(call, passcode, guest);
    }

    static CallQuestion of(List<String> row) {
        return new CallQuestion(row.get(0), row.get(1), row.get(2));
    }
}
