// `.ci/playground` copies the scripts of this package to this directory of the site.
export * from "@bjorn3/browser_wasi_shim";
