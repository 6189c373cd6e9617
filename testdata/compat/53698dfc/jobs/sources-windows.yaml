# The first job for Windows, which needs only cmd. It measures the Go source files of the installed toolchain.
#   count    4 tasks; each takes every fourth file, and registers its sums as outputs
#   report   adds them up
name: sources
shell: cmd
placement: {require: [os=windows]}
timeout: 10m
stages:
  - name: count
    shards: 4
    run: |
      for /f "delims=" %%r in ('go env GOROOT') do set "root=%%r"
      if not defined root exit 69
      cd /d "%root%\src"
      if errorlevel 1 exit 69
      set /a seen=0, files=0, bytes=0
      for /r %%f in (*.go) do call :count %%~zf
      lanjobs task output files %files%
      if errorlevel 1 exit 1
      lanjobs task output bytes %bytes%
      exit %errorlevel%

      :count
      set /a seen+=1, shard=seen %% LANJOBS_SHARDS
      if %shard%==%LANJOBS_SHARD% set /a files+=1, bytes+=%1
      exit /b
  - name: report
    results: []    # nobody needs sums.txt
    run: |
      lanjobs task inputs count > sums.txt
      if errorlevel 1 exit 1
      rem Each line has a shard, a name and a value.
      for /f "tokens=2,3" %%a in (sums.txt) do set /a %%a+=%%b
      echo The source code of Go has %files% files and %bytes% bytes.
