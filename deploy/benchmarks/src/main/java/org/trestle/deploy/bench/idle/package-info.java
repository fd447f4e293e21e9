/** Measures the resource usage of an idle cluster. */
@NullMarked
package org.trestle.deploy.bench.idle;

import org.jspecify.annotations.NullMarked;
