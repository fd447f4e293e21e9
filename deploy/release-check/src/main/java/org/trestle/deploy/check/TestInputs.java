package org.trestle.deploy.check;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Hashes the files on which the result of a test class depends:
 *
 * <ul>
 *   <li>the build's configuration, and the files of its module and of the modules that it uses, apart from Java tests;
 *   <li>its source, and the test sources that it names, directly or through others;
 *   <li>the files and directories whose paths are string literals in those sources, such as a page of the manual;
 *   <li>the files that those sources search through {@code Repository}.
 * </ul>
 */
final class TestInputs {
    private static final Pattern LITERAL_OR_COMMENT = Pattern.compile(
            "\"\"\"(?s:.*?)\"\"\"|\"(?:[^\"\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\]|\\\\.)'|//.*|/\\*(?s:.*?)\\*/");
    private static final Pattern TYPE_NAME = Pattern.compile("\\b[A-Z]\\w*");
    private static final Pattern TOP_LEVEL_TYPE =
            Pattern.compile("(?m)^(?:[a-z-]+ )*(?:class|@?interface|record|enum) (\\w+)");

    /** A single word counts only if it names the manual, because words such as "cluster" are directories too. */
    private static final Pattern PATH_LITERAL =
            Pattern.compile("\"(docs|[\\w./-]+\\.md|(?:\\.\\./)*\\.?\\w[\\w.-]*/[\\w./-]*|(?:\\.\\./)+\\w[\\w.-]*)\"");

    private static final Pattern PATH_IN_PARTS = Pattern.compile("Path\\.of\\((\"[\\w./-]+\",\\s*)+\"[\\w./-]+\"");

    /** The files that a call of {@code Repository} lets a test read. */
    private enum Search {
        MAIN_CODE("javaFiles\\(\"src/main\"\\)|source\\(", path -> path.contains("/src/main/")),
        ALL_CODE("javaFiles\\((?!\"src/main\")|modules\\(", path -> path.endsWith(".java")),
        ALL_FILES("files\\(|ROOT", path -> true);

        private final Pattern call;

        @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
        private final Predicate<String> files;

        Search(String call, Predicate<String> files) {
            this.call = Pattern.compile("\\bRepository\\.(" + call + ")");
            this.files = files;
        }
    }

    private record Source(Set<String> types, List<String> paths, List<Search> searches) {}

    /**
     * What all classes of a module have in common.
     *
     * @param types the test sources that the module can use, by the names of their types
     * @param services the types that a service loader loads
     */
    private record Scope(String hash, Map<String, List<String>> types, Set<String> services) {}

    private final SourceTree tree;
    private final List<String> modules;
    private final Map<String, Source> sources = new HashMap<>();
    private final Map<String, List<String>> declarations = new HashMap<>();
    private final Map<String, Scope> scopes = new HashMap<>();
    private final Map<Search, String> searches = new HashMap<>();

    TestInputs(SourceTree tree, List<MavenModule> modules) {
        this.tree = tree;
        this.modules = modules.stream()
                .map(MavenModule::directory)
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList();
    }

    String hash(MavenModule module, String className) {
        Scope scope = scopes.computeIfAbsent(module.directory(), directory -> scope(module));
        Set<String> code = new HashSet<>();
        Set<String> literals = new HashSet<>();
        Set<Search> searched = new TreeSet<>();
        Deque<String> pending = new ArrayDeque<>(List.of(module.testSource(className)));
        scope.services().forEach(type -> pending.addAll(scope.types().getOrDefault(type, List.of())));
        while (!pending.isEmpty()) {
            String path = pending.pop();
            if (tree.paths().contains(path) && code.add(path)) {
                Source source = sources.computeIfAbsent(path, this::parse);
                source.types().forEach(type -> pending.addAll(scope.types().getOrDefault(type, List.of())));
                literals.addAll(source.paths());
                searched.addAll(source.searches());
            }
        }
        Set<String> files = literals.stream()
                .flatMap(literal -> Stream.of(Path.of(literal), Path.of(module.workingDirectory(), literal)))
                .flatMap(path -> tree.at(path.normalize().toString()))
                .filter(path -> !isJavaTest(path))
                .collect(Collectors.toSet());
        List<String> parts = new ArrayList<>(List.of(scope.hash(), tree.hashOf(code), tree.hashOf(files)));
        searched.forEach(search -> parts.add(searches.computeIfAbsent(search, absent -> tree.hashOf(search.files))));
        return SourceTree.hash(parts);
    }

    private Scope scope(MavenModule module) {
        Set<String> used = new HashSet<>(Set.of(module.directory()));
        Set<String> usedWithTests = new HashSet<>(used);
        for (String entry : module.classPath()) {
            String owner = ownerOf(tree.root().relativize(Path.of(entry)).toString());
            if (!owner.isEmpty()) {
                used.add(owner);
                if (entry.endsWith("-tests.jar") || entry.endsWith("/test-classes")) {
                    usedWithTests.add(owner);
                }
            }
        }
        List<String> files = new ArrayList<>();
        Map<String, List<String>> types = new HashMap<>();
        Set<String> services = new HashSet<>();
        for (String path : tree.paths()) {
            String owner = ownerOf(path);
            if (!path.startsWith(owner + "/src/test/")) {
                if (used.contains(owner) || path.equals("pom.xml") || path.startsWith(".mvn/")) {
                    files.add(path);
                }
            } else if (usedWithTests.contains(owner) && isJavaTest(path)) {
                for (String type : declaredIn(path)) {
                    types.computeIfAbsent(type, absent -> new ArrayList<>()).add(path);
                }
            } else if (owner.equals(module.directory())
                    || (usedWithTests.contains(owner) && path.contains("/src/test/resources/"))) {
                files.add(path);
                if (path.contains("/META-INF/services/")) {
                    services.addAll(typeNames(tree.text(path)));
                }
            }
        }
        return new Scope(tree.hashOf(files), types, services);
    }

    /** Returns the innermost module that contains a path, or an empty string. */
    private String ownerOf(String path) {
        for (String module : modules) {
            if (path.startsWith(module) && path.startsWith("/", module.length())) {
                return module;
            }
        }
        return "";
    }

    private List<String> declaredIn(String path) {
        return declarations.computeIfAbsent(
                path,
                absent -> TOP_LEVEL_TYPE
                        .matcher(tree.text(path))
                        .results()
                        .map(type -> type.group(1))
                        .toList());
    }

    private Source parse(String path) {
        String code = LITERAL_OR_COMMENT
                .matcher(tree.text(path))
                .replaceAll(match -> match.group().startsWith("/") ? " " : Matcher.quoteReplacement(match.group()));
        Set<String> types = typeNames(code);
        types.removeAll(declaredIn(path));
        String withWholePaths =
                PATH_IN_PARTS.matcher(code).replaceAll(call -> call.group().replaceAll("\",\\s*\"", "/"));
        return new Source(
                types,
                PATH_LITERAL
                        .matcher(withWholePaths)
                        .results()
                        .map(literal -> literal.group(1))
                        .toList(),
                Stream.of(Search.values())
                        .filter(search -> code.contains("Repository.")
                                && search.call.matcher(code).find())
                        .toList());
    }

    private static Set<String> typeNames(String text) {
        return TYPE_NAME.matcher(text).results().map(MatchResult::group).collect(Collectors.toCollection(HashSet::new));
    }

    private static boolean isJavaTest(String path) {
        return path.contains("/src/test/java/");
    }
}
