/** The fixtures and clients that the tests of several features share. */
@NullMarked
package org.trestle.feature.support;

import org.jspecify.annotations.NullMarked;
