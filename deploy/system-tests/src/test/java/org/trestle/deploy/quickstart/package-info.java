/** Tests of {@code deploy/quickstart}. */
@NullMarked
package org.trestle.deploy.quickstart;

import org.jspecify.annotations.NullMarked;
