package org.trestle.server;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Generates the manual's table of supported specifications. */
final class SupportedXepTableGenerator {

    private SupportedXepTableGenerator() {}

    /** Returns the table as Markdown, sorted by number and without duplicates. */
    static String of(List<ImplementedSpecification> features) {
        StringBuilder text = new StringBuilder("""
                # Supported RFCs and XEPs

                This page is generated from the code. Each version is that of the specification which the code implements.
                [trestle.doap](trestle.doap) has the same list in machine-readable form (XEP-0453). Together, these specifications meet the
                level "Advanced Server" in every category of the compliance suites (XEP-0479).

                | Specification | Title | Version | Support |
                |---|---|---|---|
                """);
        features.stream()
                .sorted(Comparator.comparing(ImplementedSpecification::number)
                        .thenComparing(ImplementedSpecification::title))
                .distinct()
                .forEach(feature -> text.append("| ")
                        .append(name(feature.number()))
                        .append(" | ")
                        .append(feature.title())
                        .append(" | ")
                        .append(feature.version())
                        .append(" | ")
                        .append(feature.state().name().toLowerCase(Locale.ROOT))
                        .append(" |\n"));
        return text.toString();
    }

    private static String name(String number) {
        return number.startsWith("XEP-")
                ? "[" + number + "](https://xmpp.org/extensions/" + number.toLowerCase(Locale.ROOT) + ".html)"
                : number;
    }
}
