/** Measures the published figures, and generates the result page and the figures in the README. */
@NullMarked
package org.trestle.deploy.bench.published;

import org.jspecify.annotations.NullMarked;
