package org.trestle.deploy.check;

import java.io.File;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.deploy.check.Job.Load;
import org.trestle.deploy.check.TestCatalog.Entry;

/** Creates the jobs of a checkout. The JVMs of tests get the options that Surefire and Failsafe give them. */
final class JobFactory {
    static final String OPENS =
            "--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED";
    static final String SHORT_LIVED = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1";
    static final String QUICK_LOADING =
            "-XX:MetaspaceSize=128m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
                    + " -XX:-UsePerfData -Dio.netty.jfr.enabled=false";
    static final String IPV4 = "-Djava.net.preferIPv4Stack=true";
    static final String IPV6 = "-Djava.net.preferIPv4Stack=false";
    static final String FUZZ = "-Djazzer.hooks=false";

    private static final String FIRST_STAGE = "ci";
    private static final String SEED_STAGE = "seeds";

    /** An interruption loses at most so many seeds. */
    private static final int SEEDS_PER_JOB = 250;

    private static final int SEED_HEX_DIGITS = 10;

    private final SourceTree sources;
    private final Map<String, MavenModule> modules;
    private final TestInputs inputs;

    JobFactory(SourceTree sources, List<MavenModule> modules) {
        this.sources = sources;
        this.modules = modules.stream().collect(Collectors.toMap(MavenModule::directory, Function.identity()));
        inputs = new TestInputs(sources, modules);
    }

    /** Returns the checks that need no build. */
    static List<Job> linters(SourceTree sources) {
        String everything = sources.hashOf(path -> true);
        String code = sources.hashOf(path -> path.endsWith(".java")
                || path.endsWith("pom.xml")
                || path.startsWith(".mvn/")
                || path.equals(".ci/lint"));
        return List.of(
                command("files", FIRST_STAGE, everything, List.of(".ci/check-files")),
                command("site", FIRST_STAGE, everything, List.of("deploy/site")),
                command("lint", FIRST_STAGE, code, List.of(".ci/lint")));
    }

    private static Job command(String name, String stage, String inputs, List<String> command) {
        return new Job(name, stage, Load.PROCESS, inputs, ".", command, List.of());
    }

    Plan plan(List<Entry> catalog) {
        // A report can be asked for after a class has been deleted, and before the next build.
        List<Entry> existing = catalog.stream()
                .filter(test ->
                        modules.containsKey(test.module()) && sources.paths().contains(sourceOf(test)))
                .toList();
        return new Plan(sources.text(Plan.FILE), existing, test -> sources.text(sourceOf(test)));
    }

    /** Returns the tests and the seeds in the order in which they should start. */
    List<Job> jobs(Plan plan, int seeds) {
        List<Job> jobs = new ArrayList<>();
        for (Plan.Part part : plan.parts()) {
            for (boolean ipv6 : List.of(false, true)) {
                List<Entry> tests = part.tests().stream()
                        .filter(test -> test.tags().contains("ipv6") == ipv6)
                        .toList();
                if (!tests.isEmpty()) {
                    jobs.add(job(part, tests, ipv6));
                }
            }
        }
        if (plan.stages().contains(SEED_STAGE)) {
            jobs.addAll(seeds("delivery", "deploy/simulation", "org.trestle.deploy.simulation.Campaign", seeds));
            jobs.addAll(seeds("raft", "cluster", "org.trestle.cluster.raft.EngineCampaign", seeds / 2));
        }
        jobs.sort(Comparator.<Job>comparingInt(job -> plan.stages().indexOf(job.stage()))
                .thenComparing(Job::load));
        return jobs;
    }

    private Job job(Plan.Part part, List<Entry> tests, boolean ipv6) {
        String className = tests.get(0).className();
        MavenModule module = module(tests.get(0).module());
        boolean startsNodes = module.testsTheDistribution() && className.endsWith("IT");
        boolean isAlone = tests.stream()
                .anyMatch(test -> test.tags().contains("alone") || test.tags().contains("browser"));
        String special = className.endsWith("FuzzTest") ? FUZZ : ipv6 ? IPV6 : IPV4;
        String options = String.join(
                " ", "-ea", SHORT_LIVED, special, startsNodes ? "-Dtrestle.shipped=true" : OPENS + " " + QUICK_LOADING);

        List<String> command = new ArrayList<>(List.of(options.split(" ")));
        command.add("-Dbasedir=" + sources.root().resolve(module.directory()));
        if (startsNodes) {
            command.add("-Dtrestle.distribution=" + sources.root().resolve("deploy/target/trestle"));
        }
        command.add("-cp");
        command.add(Stream.concat(module.libraries().stream(), Stream.of(System.getProperty("java.class.path")))
                .collect(Collectors.joining(File.pathSeparator)));

        List<String> ids = tests.stream().map(Entry::id).toList();
        List<String> hashed = new ArrayList<>(ids.stream().sorted().toList());
        hashed.addAll(List.of(options, Runtime.version().toString(), inputs.hash(module, className)));
        return new Job(
                className.replaceFirst("^org\\.trestle\\.", "") + part.suffix() + (ipv6 ? "@ipv6" : ""),
                part.stage(),
                isAlone ? Load.ALONE : startsNodes ? Load.CLUSTER : Load.PROCESS,
                SourceTree.hash(hashed),
                module.workingDirectory(),
                List.copyOf(command),
                ids);
    }

    /** The seeds follow from the hash of the code, so they are new after each change, and the same after an interruption. */
    private List<Job> seeds(String kind, String module, String campaign, int count) {
        List<Job> jobs = new ArrayList<>();
        for (int done = 0; done < count; done += SEEDS_PER_JOB) {
            String code = inputs.hash(module(module), campaign);
            String first = Long.toString(Long.parseLong(code.substring(0, SEED_HEX_DIGITS), 16) + done);
            String size = Integer.toString(Math.min(SEEDS_PER_JOB, count - done));
            jobs.add(command(
                    kind + "-seeds-" + (done / SEEDS_PER_JOB + 1),
                    SEED_STAGE,
                    SourceTree.hash(List.of(code, first, size)),
                    kind.equals("raft")
                            ? List.of("deploy/simulate", kind, first, size)
                            : List.of("deploy/simulate", first, size)));
        }
        return jobs;
    }

    private String sourceOf(Entry test) {
        return module(test.module()).testSource(test.className());
    }

    private MavenModule module(String directory) {
        MavenModule module = modules.get(directory);
        if (module == null) {
            throw new IllegalArgumentException("the module " + directory + " has not been built");
        }
        return module;
    }
}
