package org.trestle.deploy.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes one file of a small project, in which the outer module uses the inner one and its test fixtures. */
final class TestInputsTest {
    private static final String LOW = "server/low/src/test/java/";
    private static final String HIGH = "server/src/test/java/";

    private final Map<String, String> files = new HashMap<>();

    @TempDir
    Path root;

    TestInputsTest() {
        files.put(LOW + "LowTest.java", "final class LowTest { Fixture fixture; }");
        files.put(LOW + "Fixture.java", "public class Fixture { String url = \"http://x\"; Part part; }");
        files.put(LOW + "Part.java", "record Part() {}");
        files.put(LOW + "Policy.java", "public final class Policy {}");
        files.put("server/low/src/test/resources/META-INF/services/Extension", "example.Policy");
        files.put(
                HIGH + "HighTest.java",
                "/** Unlike {@link LowTest}. */\nclass HighTest extends Fixture {} // PageTest");
        files.put(HIGH + "ChildTest.java", "class ChildTest extends HighTest { String word = \"server\"; }");
        files.put(HIGH + "PageTest.java", "class PageTest { Path page = Path.of(\"..\", \"docs\", \"page.txt\"); }");
        files.put(HIGH + "SearchTest.java", "class SearchTest { var all = Repository" + ".javaFiles(\"src/main\"); }");
    }

    @ParameterizedTest
    @CsvSource({
        "server/low/src/test/java/LowTest.java, LowTest",
        "server/src/test/java/PageTest.java, PageTest",
        "server/src/test/java/HighTest.java, ChildTest HighTest",
        "server/src/test/java/NewTest.java, ''",
        "server/low/src/test/java/Part.java, ChildTest HighTest LowTest",
        "server/low/src/test/java/Policy.java, ChildTest HighTest LowTest PageTest SearchTest",
        "server/low/src/test/dialogues/a.txt, LowTest",
        "docs/page.txt, PageTest",
        "docs/other.txt, ''",
        "server/src/main/java/High.java, ChildTest HighTest PageTest SearchTest",
        "server/low/src/main/java/Low.java, ChildTest HighTest LowTest PageTest SearchTest",
        "unrelated/src/main/java/Other.java, SearchTest",
        "pom.xml, ChildTest HighTest LowTest PageTest SearchTest"
    })
    void aChangeInvalidatesOnlyTheClassesThatDependOnIt(String changed, String invalidated) throws IOException {
        files.putIfAbsent(changed, "");
        Map<String, String> before = hashes();
        files.merge(changed, "\n", String::concat);
        Map<String, String> after = hashes();

        assertEquals(
                invalidated,
                before.keySet().stream()
                        .filter(name -> !before.get(name).equals(after.get(name)))
                        .collect(Collectors.joining(" ")));
    }

    private Map<String, String> hashes() throws IOException {
        for (var file : files.entrySet()) {
            Files.createDirectories(root.resolve(file.getKey()).getParent());
            Files.writeString(root.resolve(file.getKey()), file.getValue());
        }
        MavenModule low = new MavenModule("server/low", List.of("/repository/library.jar"));
        MavenModule high = new MavenModule(
                "server", List.of(root + "/server/low/target/low.jar", root + "/server/low/target/low-tests.jar"));
        TestInputs inputs = new TestInputs(
                new SourceTree(root, "", files.keySet()), List.of(low, high, new MavenModule("unrelated", List.of())));
        Map<String, String> hashes = new TreeMap<>(Map.of("LowTest", inputs.hash(low, "LowTest")));
        for (String name : List.of("HighTest", "ChildTest", "PageTest", "SearchTest")) {
            hashes.put(name, inputs.hash(high, name));
        }
        return hashes;
    }
}
