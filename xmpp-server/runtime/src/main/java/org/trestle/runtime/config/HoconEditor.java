package org.trestle.runtime.config;

import com.typesafe.config.parser.ConfigDocument;
import com.typesafe.config.parser.ConfigDocumentFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Changes single options in the text of a HOCON file. The library's editor drops the parentheses of {@code include required(…)},
 * so it sees a placeholder for each include.
 */
final class HoconEditor {
    /** Matches an include as group 1, or else a text or comment, in which the word has no meaning. */
    private static final Pattern INCLUDE = Pattern.compile(
            "(?s)(\\binclude\\s++(?:\\w++\\(\\s*+)++\"[^\"\n]*+\"(?:\\s*+\\))++)|\"\"\".*?\"\"\"|\"(?:[^\"\\\\\n]++|\\\\.)*+\"|(?:#|//)[^\n]*+");

    private final List<String> includes = new ArrayList<>();
    private ConfigDocument document;

    HoconEditor(String text) {
        document = ConfigDocumentFactory.parseString(INCLUDE.matcher(text).replaceAll(match -> {
            if (match.group(1) == null) {
                return Matcher.quoteReplacement(match.group());
            }
            includes.add(match.group());
            return placeholder(includes.size() - 1);
        }));
    }

    private static String placeholder(int index) {
        return "placeholder-of-include-" + index + "=0";
    }

    /** Replaces the last assignment and removes the earlier ones. It keeps the operator {@code +=}. */
    void set(String option, String value) {
        document = document.withValueText(option, value);
    }

    void remove(String option) {
        document = document.withoutPath(option);
    }

    String text() {
        String text = document.render();
        for (int i = 0; i < includes.size(); i++) {
            text = text.replace(placeholder(i), includes.get(i));
        }
        return text;
    }
}
