package org.trestle.feature.support;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Generates the project's description in the DOAP format (XEP-0453), from which software lists read its supported specifications. */
public final class DoapFile {
    private static final String HEAD = """
            <?xml version="1.0" encoding="UTF-8"?>
            <!-- This file is generated from the code. -->
            <rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns="http://usefulinc.com/ns/doap#"
                     xmlns:xmpp="https://linkmauve.fr/ns/xmpp-doap#">
              <Project>
                <name>Trestle</name>
                <shortdesc xml:lang="en">A highly available XMPP server for conferencing</shortdesc>
                <license rdf:resource="https://www.apache.org/licenses/LICENSE-2.0"/>
                <programming-language>Java</programming-language>
                <os>Linux</os>
                <category rdf:resource="https://linkmauve.fr/ns/xmpp-doap#category-xmpp"/>
                <category rdf:resource="https://linkmauve.fr/ns/xmpp-doap#category-server"/>
            """;

    private static final String RFC = """
                <implements rdf:resource="https://www.rfc-editor.org/info/rfc%s"/>
            """;

    private static final String XEP = """
                <implements>
                  <xmpp:SupportedXep>
                    <xmpp:xep rdf:resource="https://xmpp.org/extensions/xep-%s.html"/>
                    <xmpp:status>%s</xmpp:status>
                    <xmpp:version>%s</xmpp:version>
                    <xmpp:since>%s</xmpp:since>
                  </xmpp:SupportedXep>
                </implements>
            """;

    private DoapFile() {}

    public static String of(List<ImplementedSpecification> features) {
        return features.stream()
                .distinct()
                .sorted(Comparator.comparing(ImplementedSpecification::number))
                .map(DoapFile::entry)
                .collect(Collectors.joining("", HEAD, "  </Project>\n</rdf:RDF>\n"));
    }

    private static String entry(ImplementedSpecification feature) {
        String number = feature.number().substring("XEP-".length());
        return feature.number().startsWith("RFC")
                ? RFC.formatted(number)
                : XEP.formatted(
                        number, feature.state().name().toLowerCase(Locale.ROOT), feature.version(), feature.since());
    }
}
