package org.trestle.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Stream;

/** The architecture rules that apply to every module. */
public final class ArchitectureRules {
    /**
     * This class may block. Atomix deletes the entries covered by a snapshot as soon as the call returns, so the
     * snapshot must be on disk by then. It has already had ten seconds for that.
     */
    private static final String WAITS_FOR_THE_DISK = "org.trestle.cluster.raft.SnapshotOnDisk";

    private final JavaClasses main;

    /** The main and test classes that contain the word "sleep". Importing all tests would double the time. */
    private final JavaClasses mentioningSleep;

    private ArchitectureRules(Function<ClassFileImporter, JavaClasses> load) {
        ClassFileImporter importer = new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeJars());
        main = load.apply(importer.withImportOption(new ImportOption.DoNotIncludeTests()));
        mentioningSleep = load.apply(importer.withImportOption(ArchitectureRules::mentionsSleep));
    }

    private static boolean mentionsSleep(Location location) {
        Path file = Path.of(location.asURI());
        try {
            return Files.isDirectory(file)
                    || Files.readString(file, StandardCharsets.ISO_8859_1).contains("sleep");
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Loads the classes below a package, in the module whose test calls this. */
    public static ArchitectureRules of(String root) {
        return new ArchitectureRules(importer -> importer.importPackages(root));
    }

    /** Loads the classes that Maven has compiled in the directories of several modules. */
    public static ArchitectureRules ofModules(List<Path> modules) {
        List<Path> directories = modules.stream()
                .flatMap(module -> Stream.of(module.resolve("target/classes"), module.resolve("target/test-classes")))
                .toList();
        return new ArchitectureRules(importer -> importer.importPaths(directories));
    }

    /** Checks that packages have no import cycles. */
    public ArchitectureRules hasNoCycles() {
        return holds(slices().matching("org.trestle.(**)").should().beFreeOfCycles());
    }

    /**
     * Checks that no class sleeps, not even a test. Time is simulated, and real processes are awaited by their output.
     */
    public ArchitectureRules neverSleeps() {
        noClasses()
                .should()
                .callMethod(Thread.class, "sleep", long.class)
                .orShould()
                .callMethod(Thread.class, "sleep", long.class, int.class)
                .allowEmptyShould(true)
                .check(mentioningSleep);
        return this;
    }

    /** Checks that no class blocks on a future, except in the given packages. */
    public ArchitectureRules neverBlocks(String... except) {
        return holds(noClasses()
                .that()
                .resideOutsideOfPackages(except)
                .and()
                .doNotHaveFullyQualifiedName(WAITS_FOR_THE_DISK)
                .should()
                .callMethod(Future.class, "get")
                .orShould()
                .callMethod(CompletableFuture.class, "get")
                .orShould()
                .callMethod(CompletableFuture.class, "join"));
    }

    /**
     * Checks that no method is synchronized, which would expose its lock. Code uses private lock objects or is
     * lock-free.
     */
    public ArchitectureRules hasNoSynchronizedMethods() {
        return holds(ArchRuleDefinition.noMethods().should().haveModifier(JavaModifier.SYNCHRONIZED));
    }

    /**
     * Checks that no class runs work on one of the JDK's default executors. They have no bound on their queues, and on two
     * processors {@link CompletableFuture} starts a thread for each task.
     */
    public ArchitectureRules usesNoDefaultExecutors() {
        return holds(noClasses()
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "a default executor runs the work", access -> usesDefaultExecutor(access.getTarget()))));
    }

    private static boolean usesDefaultExecutor(AccessTarget target) {
        if (!(target instanceof AccessTarget.CodeUnitAccessTarget method)
                || !method.getOwner().getPackageName().startsWith("java.")) {
            return false;
        }
        String name = method.getName();
        if (method.getOwner().isAssignableTo(CompletionStage.class)
                && (name.endsWith("Async") || name.equals("delayedExecutor"))) {
            return method.getRawParameterTypes().stream().noneMatch(type -> type.isEquivalentTo(Executor.class));
        }
        return name.matches("defaultExecutor|commonPool|parallel([A-Z].*)?|newCachedThreadPool|newWorkStealingPool");
    }

    /** Checks that no class has its own retry loop for commits, its own leader task, bounded map, clock, digest, trust manager, JSON factory or ungated connection. */
    public ArchitectureRules usesSharedMechanisms() {
        SharedMechanismRules.ALL.forEach(this::holds);
        return this;
    }

    /** Checks that classes in {@code from} do not depend on {@code to}. */
    public ArchitectureRules keepsOut(String to, String... from) {
        return holds(noClasses()
                .that()
                .resideInAnyPackage(from)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(to));
    }

    /** Checks that only classes in {@code only} depend on {@code what}. */
    public ArchitectureRules confines(String what, String... only) {
        return holds(noClasses()
                .that()
                .resideOutsideOfPackages(only)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(what));
    }

    /** Checks any other rule against the main classes. */
    public ArchitectureRules holds(ArchRule rule) {
        rule.allowEmptyShould(true).check(main);
        return this;
    }
}
