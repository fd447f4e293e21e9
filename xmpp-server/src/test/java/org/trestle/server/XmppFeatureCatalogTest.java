package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeParts;
import org.trestle.feature.standard.XmppFeatureCatalog;
import org.trestle.feature.support.DoapFile;
import org.trestle.node.Capabilities;
import org.trestle.testing.Repository;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Checks that the manual's list of supported specifications matches the code. */
final class XmppFeatureCatalogTest {
    private static final Path DOCUMENT = Repository.file("docs/reference/xeps.md");
    private static final Path DOAP = Repository.file("docs/reference/trestle.doap");

    @Test
    void theDocumentIsUpToDate() throws IOException {
        String table = SupportedXepTableGenerator.of(implemented());
        if (System.getProperty("trestle.golden", "").equals("write")) {
            Files.writeString(DOCUMENT, table);
        }
        assertEquals(
                table,
                Files.exists(DOCUMENT) ? Files.readString(DOCUMENT) : "",
                "docs/reference/xeps.md is out of date; regenerate it with: "
                        + ".ci/test XmppFeatureCatalogTest -Dtrestle.golden=write");
    }

    @Test
    void theDoapFileIsWellFormedAndUpToDate() throws Exception {
        String doap = DoapFile.of(implemented());
        if (System.getProperty("trestle.golden", "").equals("write")) {
            Files.writeString(DOAP, doap);
        }
        assertEquals(doap, Files.readString(DOAP), "regenerate " + DOAP + " together with " + DOCUMENT);
        assertEquals(
                "RDF",
                DocumentBuilderFactory.newDefaultNSInstance()
                        .newDocumentBuilder()
                        .parse(DOAP.toFile())
                        .getDocumentElement()
                        .getLocalName());
    }

    @Test
    void eachSpecificationHasItsUsualName() {
        for (ImplementedSpecification info : implemented()) {
            assertTrue(info.number().matches("(XEP-\\d{4}|RFC \\d{4})"), info::toString);
        }
    }

    private static List<ImplementedSpecification> implemented() {
        return Stream.concat(
                        XmppFeatureCatalog.ofStreams().stream(),
                        Capability.featuresOf(Capabilities.declarations(), new NodeParts()).stream()
                                .map(Feature::implemented)
                                .flatMap(List::stream))
                .toList();
    }
}
