package org.trestle.admin.manual;

import java.util.List;
import java.util.Locale;

/** Writes a manual page in man(7) format. All text is escaped, so it is never interpreted as markup. */
final class RoffWriter {
    private final StringBuilder page = new StringBuilder();

    RoffWriter(String name, int section, String summary) {
        line(".TH \"" + escaped(name.toUpperCase(Locale.ROOT)) + "\" \"" + section + "\" \"\" \"Trestle\"");
        line(".ad l");
        section("Name");
        text(name + " - " + summary);
    }

    private RoffWriter line(String line) {
        page.append(line).append('\n');
        return this;
    }

    RoffWriter section(String title) {
        return line(".SH " + escaped(title.toUpperCase(Locale.ROOT)));
    }

    RoffWriter subsection(String title) {
        return line(".SS \"" + escaped(title) + "\"");
    }

    RoffWriter text(String text) {
        return line(escaped(text));
    }

    /** Adds a tagged paragraph: one or more terms and their description. */
    RoffWriter entry(List<String> terms, String description) {
        String next = ".TP";
        for (String each : terms) {
            line(next).line("\\fB" + escaped(each) + "\\fR");
            next = ".TQ";
        }
        return text(description);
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
