package org.trestle.node.manual;

import java.util.List;
import java.util.Locale;

/** Writes a manual page in man(7) format. All text is escaped, so it is never interpreted as markup. */
final class Roff {
    private final StringBuilder page = new StringBuilder();

    Roff(String name, int section, String summary) {
        line(".TH \"" + escaped(name.toUpperCase(Locale.ROOT)) + "\" \"" + section + "\" \"\" \"Trestle\"");
        line(".ad l");
        section("Name");
        text(name + " - " + summary);
    }

    private Roff line(String line) {
        page.append(line).append('\n');
        return this;
    }

    Roff section(String title) {
        return line(".SH " + escaped(title.toUpperCase(Locale.ROOT)));
    }

    Roff part(String title) {
        return line(".SS \"" + escaped(title) + "\"");
    }

    Roff text(String text) {
        return line(escaped(text));
    }

    /** Adds a tagged paragraph: one or more terms and their description. */
    Roff entry(List<String> typed, String meaning) {
        String next = ".TP";
        for (String each : typed) {
            line(next).line("\\fB" + escaped(each) + "\\fR");
            next = ".TQ";
        }
        return text(meaning);
    }

    String page() {
        return page.toString();
    }

    static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        text.codePoints().forEach(point -> {
            switch (point) {
                case '\\' -> escaped.append("\\e");
                case '-' -> escaped.append("\\-");
                case '"' -> escaped.append("\\(dq");
                case '\'' -> escaped.append("\\(aq");
                default -> {
                    if (point < 128) {
                        escaped.appendCodePoint(point);
                    } else {
                        escaped.append(String.format(Locale.ROOT, "\\[u%04X]", point));
                    }
                }
            }
        });
        return escaped.indexOf(".") == 0 ? "\\&" + escaped : escaped.toString();
    }
}
