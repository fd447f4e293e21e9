/** The format, level and rate limit of the log. This package depends only on the configuration. */
@NullMarked
package org.trestle.node.logs;

import org.jspecify.annotations.NullMarked;
