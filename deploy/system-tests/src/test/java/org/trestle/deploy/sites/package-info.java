/** Tests of clusters with two sites and a witness. */
@NullMarked
package org.trestle.deploy.sites;

import org.jspecify.annotations.NullMarked;
