package org.trestle.runtime.config;

import com.typesafe.config.ConfigFactory;
import java.util.HashMap;
import java.util.Map;

/** How a name of a HOCON document was written, which the library forgets. {@link HoconSyntaxCheck} builds a tree of these. */
final class HoconAssignment {
    private final Map<String, HoconAssignment> members = new HashMap<>();

    /** The position at which the document first sets the name, or -1. */
    private int position = -1;

    /** The value as it was written, which is empty for a section. */
    private String source = "";

    private String comment = "";

    HoconAssignment member(String name) {
        return members.computeIfAbsent(name, first -> new HoconAssignment());
    }

    /**
     * Records a value, which is empty for a section.
     *
     * @param comment the first characters of a comment that follows the value
     * @return the position of an earlier value that the library would discard for this one, or -1
     */
    int assign(int at, String value, String comment) {
        if (position >= 0) {
            return isEquivalent(value) ? -1 : position;
        }
        this.position = at;
        this.source = value;
        this.comment = comment;
        return -1;
    }

    private boolean isEquivalent(String other) {
        // A list of sections could hide an include, so the library does not get it here.
        return source.equals(other)
                || (!source.isEmpty()
                        && !other.isEmpty()
                        && !(source + other).contains("{")
                        && parse(source).equals(parse(other)));
    }

    private static String parse(String value) {
        return ConfigFactory.parseString("value = " + value).root().unwrapped().toString();
    }

    /** Returns whether a comment begins directly after an unquoted word, as in {@code C# developers}. */
    boolean touchesComment() {
        return !comment.isEmpty() && !source.endsWith("\"") && source.equals(source.stripTrailing());
    }

    /** Returns whether a comment reads like the next word of an unquoted text, as in {@code Room #1}. */
    boolean precedesHashtag() {
        return comment.matches("#[\\p{L}\\p{N}]") && source.matches("[^\"]*[^\"\\s] ");
    }

    /** Returns whether an unquoted text has quotation marks inside, which the library removes. */
    boolean hasInnerQuotes() {
        return source.matches("[^\"]+ \"[\\p{L}\\p{N} ]+\".*");
    }
}
