package org.trestle.feature.calls.join;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;

/**
 * Asks a call bridge whether it hosts a call and admits a guest to it.
 *
 * @param call the call ID as typed, without spaces
 * @param passcode empty if the guest entered none
 * @param guest the local part of the account that is created if a bridge admits the guest
 */
record CallLookupRequest(String call, String passcode, String guest) {
    static final String NAMESPACE = "urn:trestle:calls:0";

    private static final Pattern SPACE = Pattern.compile("[\\s\\p{Z}\\p{Cf}]+");
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final int MAX_PASSCODE_CHARS = 100;

    /** Returns the request payload for a bridge whose guests have their accounts in this domain. */
    Element element(String domain) {
        return Element.of("join", NAMESPACE)
                .attribute("call", call)
                .attribute("passcode", passcode.isEmpty() ? null : passcode)
                .attribute("guest", guest + "@" + domain)
                .build();
    }

    /**
     * Parses the guest's input.
     *
     * @throws IllegalArgumentException with a message for the client, if the input is invalid
     */
    static CallLookupRequest of(Map<String, List<String>> fields, String guest) {
        String call = SPACE.matcher(MeetingSpaceField.asciiDigits(field(fields, "call")))
                .replaceAll("");
        if (!ID.matcher(call).matches()) {
            throw new IllegalArgumentException(
                    "\"call\" must be a call ID: 1 to 64 ASCII letters, digits, dots, hyphens or underscores");
        }
        String passcode = field(fields, "passcode").strip();
        if (passcode.length() > MAX_PASSCODE_CHARS
                || passcode.chars().anyMatch(Character::isISOControl)
                || !XmlWriter.isLegal(passcode)) {
            throw new IllegalArgumentException("\"passcode\" must have at most " + MAX_PASSCODE_CHARS
                    + " characters, and no control characters or characters that XML does not allow");
        }
        return new CallLookupRequest(call, passcode, guest);
    }

    /** Returns the value of a field, or the empty string if the field is missing. */
    static String field(Map<String, List<String>> fields, String name) {
        List<String> values = fields.getOrDefault(name, List.of(""));
        if (values.size() != 1) {
            throw new IllegalArgumentException("\"" + name + "\" must have exactly one value");
        }
        return values.get(0);
    }

    List<String> row() {
        return List.of(call, passcode, guest);
    }

    static CallLookupRequest of(List<String> row) {
        return new CallLookupRequest(row.get(0), row.get(1), row.get(2));
    }
}
