module scrimplb.io/bench/generator

go 1.26
