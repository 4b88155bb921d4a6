/** The package's modules by path, which build.rs puts before loader.js. Each function returns its module's exports. */
declare const MODULES: Record<string, (load: (path: string) => object) => object>
