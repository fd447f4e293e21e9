import com.marcnuri.helm.Helm;
import com.marcnuri.helm.LintResult;
import com.marcnuri.helm.TemplateCommand;
import java.nio.file.Path;

/** Lints and renders a chart with Helm. Usage: {@code java -cp target/helm/* Render.java CHART KEY=VALUE...} */
final class Render {
    public static void main(String[] arguments) {
        Helm helm = new Helm(Path.of(arguments[0]));
        LintResult lint = helm.lint().strict().call();
        if (lint.isFailed()) {
            throw new IllegalStateException(String.join("\n", lint.getMessages()));
        }
        TemplateCommand chart = helm.template().withName("calls").withNamespace("conferencing");
        for (int i = 1; i < arguments.length; i++) {
            String[] value = arguments[i].split("=", 2);
            chart.set(value[0], value[1]);
        }
        System.out.println(chart.call());
    }
}
